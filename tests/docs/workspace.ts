/** Runs the manual's commands in a temporary folder. */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeLabsIfKilled } from '../support/if-killed.ts';
import { execute, must, ROOT } from '../support/lab.ts';
import { findBusybox } from '../support/test-image.ts';
import { commandsOf } from './commands.ts';
import { commandsIn, type Play, SERVERS } from './plays.ts';

/** Returns the reason why the manual's commands cannot run on this machine, or false. */
export function playsUnavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  return findBusybox() === undefined && 'no static busybox is installed';
}

/**
 * Shell helpers. `soon` retries a command until it succeeds, just as someone following the manual would wait
 * for the application to start.
 */
const PRELUDE = `set -e -o pipefail
unset NODE_TEST_CONTEXT
served=
unserve() { if [ -n "$served" ]; then kill "$served"; wait "$served" || true; served=; fi; }
serve() { unserve; "$@" & served=$!; sleep 3; kill -0 "$served"; }
soon() { for _ in $(seq 60); do eval "$1" && return; sleep 1; done; return 1; }
curl() { command curl --fail --silent --show-error --max-time 5 --noproxy '*' "$@"; }
trap unserve EXIT
set -x`;

/** A temporary folder that imitates a clone, and holds the files and labs that the commands create. */
export class Workspace {
  readonly folder = mkdtempSync(join(tmpdir(), 'kubelab-manual-'));

  /**
   * Sets up the folder with a launcher that adds `--driver` to `up`. Otherwise, `up` would pick Docker if it
   * is running.
   */
  async prepare(driver: string, isSmall = false): Promise<void> {
    removeLabsIfKilled(join(this.folder, 'home'), this.folder);
    for (const name of ['package.json', 'packages', 'scripts', 'node_modules', '.cache'])
      await symlink(join(ROOT, name), join(this.folder, name));
    // Flags given in the manual page come later, so they override these.
    const size = isSmall ? '--nodes 1 --etcd 1 --apiservers 1' : '';
    const launcher = `#!/bin/sh
if [ "$1" = up ]; then shift; set -- up ${size} "$@"; fi
case "$*" in *--driver*) ;; up|"up "*) set -- "$@" --driver ${driver} ;; esac
exec '${ROOT}/kubelab' "$@"\n`;
    await writeFile(join(this.folder, 'kubelab'), launcher, { mode: 0o755 });
  }

  async run(script: string, ...wrapper: string[]): Promise<string> {
    const home = join(this.folder, 'home');
    const env = {
      HOME: this.folder,
      KUBELAB_HOME: home,
      KUBECONFIG: join(home, 'lab/kubeconfig'),
      KUBE_EDITOR: 'true',
      ETCDCTL_API: '3',
      ETCDCTL_DIAL_TIMEOUT: '60s',
      ETCDCTL_COMMAND_TIMEOUT: '60s',
      npm_config_update_notifier: 'false',
    };
    const [program, ...words] = [...wrapper, 'bash', '-c', `cd '${this.folder}'\n${PRELUDE}\n${script}`];
    return must('the commands', await execute(program, words, { env, timeoutMs: 900_000 }));
  }

  /**
   * Starts the lab, and returns a function that replaces the manual's default ports in a script with the
   * ports that the lab uses.
   */
  async up(flags: string): Promise<(script: string) => string> {
    await this.run(`./kubelab up ${flags} 2>&1 | tee up.log`);
    const printed = await readFile(join(this.folder, 'up.log'), 'utf8');
    const web = /kubelab\.localhost:(\d+)/.exec(printed)?.[1];
    const registry = /docker push localhost:(\d+)/.exec(printed)?.[1];
    assert.ok(web !== undefined && registry !== undefined, printed);
    return (script) =>
      script.replaceAll(':6080', `:${web}`).replaceAll('localhost:5000', `localhost:${registry}`);
  }

  async clear(): Promise<void> {
    await this.run('for lab in home/*/; do ./kubelab down --name "$(basename "$lab")" || true; done');
    await rm(this.folder, { recursive: true, force: true });
  }
}

export function scriptOf(play: Play): string {
  const typed = commandsIn(play, commandsOf(play.page)).map((command) => {
    if (SERVERS.test(command)) return `serve ${command}`;
    return command.startsWith('curl ') ? `soon '${command.replaceAll("'", "'\\''")}'` : command;
  });
  return [play.before, ...typed, play.after].join('\n');
}

export function titleOf({ page, from }: Play): string {
  return `the commands in ${page} work${from === undefined ? '' : `, starting at ${from.source}`}`;
}
