/**
 * The differences from Kubernetes 1.34 that do not count. A difference reads `fact: kubelab ≠ Kubernetes`.
 */
type Excuses = readonly (readonly [reason: string, pattern: RegExp])[];

const ON_ANY_RUNTIME: Excuses = [
  ["1.36 reports the pod's total resources", /^status [^:]+: \.(allocatedResources|resources)\..* ≠ absent$/],
  ["1.36 gives the link to a token to the pod's user", /stat \S+\/token: (l\w+) \d+(:\d+) ≠ \1 0\2$/],
  ['1.36 records the start of a resize', /^event pod Normal ResizeStarted: recorded/],
  ['any user can bind a low port, as with containerd 2', /ip_unprivileged_port_start: 0 ≠ 1024$/],
  [
    'kubelab keeps the lastState of a container that has finished',
    /^status ([^:]+: \.initContainerStatuses\.(init|setup)|when (finished|deleted): \S+)\.lastState\..* ≠ absent$/,
  ],
  // If the container should have been ready earlier, the pod's conditions still differ.
  [
    'Kubernetes briefly reports an unready container as ready when its pod fails',
    /^readiness of main: false ≠ false → true → false$/,
  ],
];

const ON_DOCKER: Excuses = [
  ["Docker omits the image's groups if runAsGroup is set", /process Groups: (.*300[01])(.*) ≠ \1 5000\2$/],
  [
    'Docker makes /etc/hosts read-only along with the root file system',
    /mount \/etc\/hosts: other ro ≠ other rw$/,
  ],
  [
    'Docker has its own reason, exit code and message for a program that cannot start',
    /: (.*)ContainerCannotRun(" | 127 )≠ \1StartError|exitCode: 127 ≠ 128$|message: .*runc create failed.* ≠ .*runc create failed/,
  ],
];

/** Returns the reason why a difference does not count, or undefined. */
export function excuseFor(difference: string, runtime: string): string | undefined {
  const excuses = runtime === 'docker' ? [...ON_ANY_RUNTIME, ...ON_DOCKER] : ON_ANY_RUNTIME;
  return excuses.find(([, pattern]) => pattern.test(difference))?.[0];
}
