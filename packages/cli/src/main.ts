import { errorMessage, nearest, UsageError, withSourceLines } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { COMPONENTS, runComponentHere } from '@kubelab/lab/self';
import { COMMON } from './command.ts';
import { COMMANDS, FOR_ANY_VERSION, fullUsage, usage } from './commands/index.ts';
import { insteadInCompose, isAvailable } from './compose-commands.ts';
import { toHostEngine } from './core/docker-env.ts';
import { commandFirst } from './core/leading-flags.ts';
import { hintForOtherTools } from './core/other-tools.ts';
import { PUBLIC_COMPONENTS } from './core/public-components.ts';
import { DISK_FULL, diskHint } from './disk-errors.ts';
import { flushOutput, outliveReaders } from './output.ts';
import { asCalled, forCompose } from './terminal.ts';

/**
 * Runs a command or one of the lab's programs. Exit codes: 0 for success, 1 for a failure, 2 for a usage
 * error.
 */
export async function main(argv: readonly string[]): Promise<number> {
  const [name = '', ...rest] = argv;
  if (!COMPONENTS.includes(name)) outliveReaders();
  leaveNodeEngine();
  const [topic = ''] = rest;
  if (name === 'help' && (Object.hasOwn(COMMANDS, topic) || COMPONENTS.includes(topic)))
    return await main([topic, '--help']);
  if (name === '' || name === 'help' || name === '--help' || name === '-h') {
    process.stdout.write(forCompose(rest.includes('--all') ? fullUsage() : usage()));
    return name === '' ? 2 : 0;
  }
  if (COMPONENTS.includes(name) && isAvailable(name)) {
    await runComponentHere(name, rest);
    return 0;
  }
  try {
    return await runCommand(commandFirst(argv));
  } catch (error) {
    const ofLab = () => labHint(argv, error).catch(harmless('the error is reported anyway'));
    const advice =
      error instanceof UsageError
        ? (error.hint ?? (await diskHint(error)))
        : ((await ofLab()) ?? (await diskHint(error)));
    const hint = advice === undefined ? '' : `\nHint: ${advice}`;
    process.stderr.write(asCalled(`Error: ${errorMessage(error)}${hint}\n`));
    if (process.env.KUBELAB_DEBUG !== undefined && error instanceof Error)
      process.stderr.write(`${withSourceLines(error.stack)}\n`);
    return error instanceof UsageError ? 2 : 1;
  }
}

/**
 * After `minikube docker-env`, DOCKER_HOST points to a node. Labs are still managed with the host's engine.
 */
function leaveNodeEngine(): void {
  const { DOCKER_HOST } = toHostEngine(process.env);
  if (DOCKER_HOST === undefined) delete process.env.DOCKER_HOST;
  else process.env.DOCKER_HOST = DOCKER_HOST;
}

/** With a full disk or expired certificates, a command fails with an error that does not say what to do. */
async function labHint(argv: readonly string[], error: unknown): Promise<string | undefined> {
  const { openLab } = await import('@kubelab/lab');
  const { expiryProblem } = await import('./cluster/certificate-expiry.ts');
  const [, name = COMMON.name.default] = /(?:^| )--name[= ](\S+)/.exec(argv.join(' ')) ?? [];
  const lab = await openLab(name);

  // A request to an etcd that cannot write may also time out, or find it restarting.
  const isOfDisk =
    DISK_FULL.test(errorMessage(error)) ||
    /no space left|etcd|socket hang up|ECONN/.test(errorMessage(error));
  const disk = isOfDisk ? await (await import('./status/full-disk.ts')).fullDisk(lab) : undefined;
  return disk ?? (await diskHint(error)) ?? expiryProblem(lab);
}

async function runCommand(argv: readonly string[]): Promise<number> {
  const [name = '', ...rest] = argv;
  if (name === 'serve-library') return (await import('./library/serve.ts')).serveLibrary(rest[0] ?? '');
  const load = COMMANDS[name === '--version' ? 'version' : name];
  const otherName = hintForOtherTools(argv);
  if (otherName !== undefined)
    throw new UsageError(`unknown command "${argv.slice(0, 2).join(' ')}"`, otherName);
  if (!isAvailable(name) && (load !== undefined || COMPONENTS.includes(name)))
    throw new UsageError(`the command "${name}" is not available under Compose`, insteadInCompose(name));
  if (load === undefined) {
    const near = nearest(name, [...Object.keys(COMMANDS), ...PUBLIC_COMPONENTS]);
    throw new UsageError(
      `unknown command "${name}"`,
      near === undefined ? 'see "kubelab help --all"' : `did you mean "${near}"?`,
    );
  }
  const command = await load.load();
  return await command.run(
    rest,
    name === '--version' || FOR_ANY_VERSION.includes(name) ? undefined : checkVersion,
  );
}

async function checkVersion(name: string): Promise<void> {
  const { openLab } = await import('@kubelab/lab');
  const { requireThisVersion } = await import('./cluster/running-version.ts');
  const lab = await openLab(name).catch(harmless('the command reports this itself, if it needs the lab'));
  if (lab !== undefined) await requireThisVersion(lab);
}

/** Runs the command that this process was started with. */
export async function start(): Promise<void> {
  const code = await main(process.argv.slice(2));
  // Do not exit if this process runs a component, because a component keeps running after `main` has
  // returned.
  if (code === 0 && COMPONENTS.includes(process.argv[2] ?? '')) return;
  await flushOutput();
  process.exit(code);
}

if (import.meta.main) await start();
