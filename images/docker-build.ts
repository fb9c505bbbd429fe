import { spawn } from 'node:child_process';
import { isLoopbackUrl, proxiesOf, proxyVariables, seenFromVm } from '../packages/lab/src/core/proxies.ts';
import { SYSTEMD_SUFFIX } from '../packages/lab/src/drivers/docker/image.ts';
import { engineKind } from '../packages/lab/src/drivers/docker/probe.ts';
import { tryRun } from '../packages/lab/src/run.ts';

export interface ImageBuild {
  readonly dockerfile: string;
  readonly image: string;
  readonly base: string;
  /** The URLs of npm's registries and proxies, if the build needs them. */
  readonly npmUrls?: readonly string[];
}

/** Makes `docker` use the engine's own platform. Emulated nodes fail in iptables and seccomp. */
export const NATIVE_PLATFORM = { DOCKER_DEFAULT_PLATFORM: '' };

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Runs `docker build` in a folder, and returns whether it succeeded. Its output is printed only if it fails.
 */
export async function buildImage(context: string, build: ImageBuild): Promise<boolean> {
  const { isPodman, isInVm } = await engineKind();
  // BuildKit needs a plugin that may be missing, and podman does not have it. The classic builder is always
  // available.
  const hasBuildKit =
    process.env['DOCKER_BUILDKIT'] !== '0' &&
    (await tryRun(['docker', 'buildx', 'version'])) !== undefined &&
    !isPodman;
  const { words, env } = buildCommand(build, hasBuildKit, process.env, isInVm);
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

/**
 * Returns the `docker build` command and its environment, without side effects. Proxies are passed in
 * environment variables, because their passwords would be visible on the command line.
 */
export function buildCommand(
  { dockerfile, image, base, npmUrls = [] }: ImageBuild,
  hasBuildKit: boolean,
  shell: Environment,
  isInVm = false,
): { readonly words: string[]; readonly env: Record<string, string> } {
  const proxies = proxiesOf(shell);
  // Also set the proxy variables in lowercase, because apt only reads those.
  const variables = Object.entries(proxyVariables(proxies)).flatMap(([name, value]) =>
    [name, name.toLowerCase()].map((each) => [each, isInVm ? seenFromVm(value) : value] as const),
  );
  // Use the host network to reach a proxy or registry on loopback. That does not work if the engine runs in a
  // VM, where the host network is the VM's.
  const needsMachine = !isInVm && [proxies.httpProxy, proxies.httpsProxy, ...npmUrls].some(isLoopbackUrl);
  const words = [
    'build',
    '--file',
    dockerfile,
    '--tag',
    image,
    '--build-arg',
    `NODE_BASE=${base}`,
    ...(image.endsWith(SYSTEMD_SUFFIX) ? ['--build-arg', 'NODE_INIT=systemd'] : []),
    // Without `--load`, a builder that runs in a container does not export the image to the engine.
    hasBuildKit ? '--load' : '--force-rm',
    ...variables.flatMap(([name]) => ['--build-arg', name]),
    ...(needsMachine ? ['--network', 'host'] : []),
    '.',
  ];
  return {
    words,
    env: { ...Object.fromEntries(variables), ...NATIVE_PLATFORM, DOCKER_BUILDKIT: hasBuildKit ? '1' : '0' },
  };
}
