import { spawn } from 'node:child_process';
import { isLoopbackUrl, proxiesOf, proxyVariables } from '../packages/lab/src/core/proxies.ts';
import { engineKind } from '../packages/lab/src/drivers/docker/probe.ts';
import { tryRun } from '../packages/lab/src/run.ts';

export interface ImageBuild {
  readonly dockerfile: string;
  readonly image: string;
  readonly base: string;
  /** The URL of npm's registry, if the build needs one. */
  readonly registry?: string | undefined;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Runs `docker build` in a folder, and returns whether it succeeded. Its output is printed only if it fails. */
export async function buildImage(context: string, build: ImageBuild): Promise<boolean> {
  // BuildKit needs a plugin that may be missing, and podman does not have it. The classic builder is always available.
  const hasBuildKit =
    process.env['DOCKER_BUILDKIT'] !== '0' &&
    (await tryRun(['docker', 'buildx', 'version'])) !== undefined &&
    !(await engineKind()).isPodman;
  const { words, env } = buildCommand(build, hasBuildKit, process.env);
  return new Promise((done, reject) => {
    const child = spawn('docker', words, { cwd: context, env: { ...process.env, ...env } });
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (output += text));
    child.once('error', reject);
    child.once('close', (code) => {
      if (code !== 0) process.stderr.write(output);
      done(code === 0);
    });
  });
}

/** Proxies are passed in environment variables, because their passwords would be visible on the command line. Pure. */
export function buildCommand(
  { dockerfile, image, base, registry }: ImageBuild,
  hasBuildKit: boolean,
  shell: Environment,
): { readonly words: string[]; readonly env: Record<string, string> } {
  const proxies = proxiesOf(shell);
  // apt only reads the lowercase variables.
  const variables = Object.entries(proxyVariables(proxies)).flatMap(([name, value]) => [
    [name, value] as const,
    [name.toLowerCase(), value] as const,
  ]);
  const needsMachine = [proxies.httpProxy, proxies.httpsProxy, registry].some(isLoopbackUrl);
  const words = [
    'build',
    '--file',
    dockerfile,
    '--tag',
    image,
    '--build-arg',
    `NODE_BASE=${base}`,
    // A builder that runs in a container only exports the image to the engine with `--load`.
    hasBuildKit ? '--load' : '--force-rm',
    ...variables.flatMap(([name]) => ['--build-arg', name]),
    ...(needsMachine ? ['--network', 'host'] : []),
    '.',
  ];
  return { words, env: { ...Object.fromEntries(variables), DOCKER_BUILDKIT: hasBuildKit ? '1' : '0' } };
}
