import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { areChildrenShielded, tryRun } from '@kubelab/lab/processes';
import type { Output, Reporter } from '../reporter.ts';

/** The Debian and Ubuntu packages that the netns driver needs. */
const PACKAGES = ['docker.io', 'nftables', 'iptables', 'iproute2', 'procps', 'conntrack'];
const OUTPUT_CHARS_MAX = 20_000;
/** Without a terminal, a dot is printed each time the progress advances by this many percent. */
const DOT_PERCENT = 5;

/**
 * Returns the packages to install. Since Debian 13, the Docker client is a separate package that docker.io
 * only recommends.
 */
export function packagesFor(clientPackage: string | undefined): readonly string[] {
  return clientPackage === undefined ? PACKAGES : [...PACKAGES, 'docker-cli'];
}

/**
 * Installs the packages that provide the missing tools, if apt is available. On a terminal it asks first,
 * unless `mayInstall` is set.
 */
export async function offerPackages(
  { mayInstall, report }: { readonly mayInstall: boolean; readonly report: Reporter },
  missing: readonly string[],
  others?: readonly string[],
): Promise<void> {
  // Without a working apt, the caller reports the missing tools.
  if ((await tryRun(['apt-get', '--version'])) === undefined) return;
  if (!mayInstall && report.ask !== undefined) {
    report.info(`To run containers, kubelab needs ${missing.join(', ')}.`);
    if (/^n/i.test(await report.ask(`Install ${(others ?? PACKAGES).join(' ')} with apt-get? [Y/n] `)))
      return;
  }
  await installPackages(report.out, others);
}

/**
 * Installs the packages that nodes need, or the packages in `others` if it is given. Shows a single progress
 * line, and prints apt's output only on failure.
 */
export async function installPackages(out: Output, others?: readonly string[]): Promise<void> {
  const title = `Installing ${(others ?? PACKAGES).join(' ')} `;
  let shown = 0;
  const show = (percent: number) => {
    if (percent <= shown) return;
    const dots = Math.floor(percent / DOT_PERCENT) - Math.floor(shown / DOT_PERCENT);
    out.write(out.isTTY === true ? `\r${title}${percent}%` : '.'.repeat(dots));
    shown = percent;
  };
  out.write(title);
  // Stale package lists may still work, so a failed update is only reported if the installation fails too.
  const update = await apt(['update'], (_, share) => show(Math.floor(10 * share)));
  // Older releases have no such package. Any other problem with apt also fails the installation.
  const packages = others ?? packagesFor(await tryRun(['apt-cache', 'show', 'docker-cli']));
  // --no-remove keeps apt from uninstalling a conflicting container engine.
  const words = ['install', '-y', '--no-install-recommends', '--no-remove', ...packages];
  const install = await apt(words, (phase, share) =>
    show(Math.floor(phase === 'dlstatus' ? 10 + 40 * share : 50 + 50 * share)),
  );
  if (install.isDone) show(100);
  if (install.isDone) out.write(' done\n');
  else
    out.write(
      ` failed\n${update.isDone ? '' : update.said}${install.said}Continuing without these packages\n`,
    );
}

/**
 * Runs apt-get, which writes progress lines such as `pmstatus:runc:62.5:Configuring runc` to file
 * descriptor 3.
 */
async function apt(words: readonly string[], progress: (phase: string, share: number) => void) {
  const child = spawn('apt-get', ['-q', '-o', 'APT::Status-Fd=3', ...words], {
    // RUNLEVEL=1 keeps the Docker service from starting, because each node runs its own engine.
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive', RUNLEVEL: '1' },
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    detached: areChildrenShielded(),
  });
  let said = '';
  for (const stream of [child.stdout, child.stderr])
    stream?.setEncoding('utf8').on('data', (text: string) => (said = (said + text).slice(-OUTPUT_CHARS_MAX)));
  createInterface({ input: child.stdio[3] as Readable }).on('line', (line) => {
    const [, phase, percent] = /^(dlstatus|pmstatus):.+?:([\d.]+):/.exec(line) ?? [];
    if (phase !== undefined) progress(phase, Number(percent) / 100);
  });
  const [code] = (await once(child, 'close')) as [number | null];
  return { isDone: code === 0, said };
}
