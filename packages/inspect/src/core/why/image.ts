/** Explains why an image cannot be pulled or run, and what to do about it. */
import type { Container, Event, Node, Pod } from '@kubelab/api';
import { DEFAULT_REGISTRY, parseImageName } from '@kubelab/api/image-name';
import { controllerOf } from '@kubelab/api/owners';
import { classifyPullError, isRejection, type PullErrorKind } from '@kubelab/api/pull-error';
import { because, eventText, type Explanation, type Facts, findEvent, shellWords, timeOf } from './facts.ts';

/** `why` cannot see the host's images, and `load` fails for an image that the host does not have. */
const LOAD = 'If you built the image on this machine, run `kubelab load IMAGE`.';

export const IMAGE_STEPS: Readonly<Record<string, string>> = {
  InvalidImageName: 'Correct the image name.',
  ErrImageNeverPull: `Change \`imagePullPolicy: Never\`. ${LOAD}`,
  ErrImagePull: `Check the image name and the pod's \`imagePullSecrets\`. ${LOAD}`,
};

interface PullError {
  readonly kinds: readonly PullErrorKind[];
  readonly reason: string;
  readonly next: string | ((facts: Facts<Pod>, image: string) => string);
}

const OTHER_ROUTE =
  'If your network requires a proxy or a registry mirror, set it as docs/image.md describes.';

const PULL_ERRORS: readonly PullError[] = [
  {
    kinds: ['stalled'],
    reason: 'The download stalled.',
    next: (_, image) =>
      'Check the network, and any proxy or registry mirror. The kubelet retries automatically, waits twice as long ' +
      'each time, and also tries without the image cache. If a proxy holds back large files to scan them, you can run ' +
      `\`${shellWords('docker', 'pull', image)}\` on the host, because nodes also use the host's images.`,
  },
  {
    kinds: ['missing-or-private'],
    reason: 'The repository does not exist, or is private.',
    next: `Correct the image name, or add \`imagePullSecrets\`. ${LOAD}`,
  },
  {
    kinds: ['unauthorized'],
    reason: 'The name is wrong, or the registry requires valid credentials.',
    next: ({ object }) =>
      object?.spec.imagePullSecrets?.length
        ? "Check the credentials and the registry's host name in the pod's `imagePullSecrets`, and then the image name."
        : 'Check the image name first, because registries also deny access to a repository that does not exist. ' +
          "If it is private, create a Secret of the type `docker-registry`, and name it in the pod's `imagePullSecrets`.",
  },
  {
    kinds: ['rate-limit'],
    reason: 'The registry limits the rate of pulls.',
    next: (_, image) =>
      `Run \`${shellWords('docker', 'login', ...registryIn(image))}\` and \`${shellWords('docker', 'pull', image)}\` ` +
      "on the host, because nodes also use the host's images. You can also put a login in the pod's `imagePullSecrets`.",
  },
  {
    kinds: ['certificate'],
    reason: "The node does not trust the registry's certificate.",
    next:
      'If the registry or a proxy uses a private CA, add that CA as docs/image.md describes. ' +
      'Otherwise, check the host name and the certificate.',
  },
  {
    kinds: ['dns', 'dns-timeout'],
    reason: 'The node cannot resolve the host name of the registry or its proxy.',
    next:
      'Check the host name, and that this machine is online. After a change of network or VPN, nodes may still use ' +
      'the old DNS server, which `kubelab doctor` checks. To fix that, run `kubelab stop` and `kubelab start`, ' +
      'or `docker compose restart`.',
  },
  {
    kinds: ['timeout', 'connection'],
    reason: 'The node cannot connect to the registry.',
    next: `Check the registry's address, and that this machine is online. ${OTHER_ROUTE}`,
  },
  {
    kinds: ['server'],
    reason: 'The registry, or a proxy on the way to it, reports an error of its own.',
    next: `Check the registry's status page. The kubelet retries automatically. ${OTHER_ROUTE}`,
  },
  {
    kinds: ['platform'],
    reason: "It was not built for the node's architecture.",
    next: ({ node }) => architectureStep(node),
  },
  {
    kinds: ['not-found'],
    reason: 'The registry has no image with that name and tag.',
    next: `Correct the name or tag. ${LOAD}`,
  },
];

/** Returns undefined if the error is not a known one. */
export function explainPullError(
  facts: Facts<Pod>,
  { image = '', imagePullPolicy }: Partial<Container>,
  error: string,
): { readonly reason: string; readonly next: string } | undefined {
  const kind = classifyPullError(image, error);
  const known = kind && PULL_ERRORS.find(({ kinds }) => kinds.includes(kind));
  if (known === undefined) return undefined;

  const { node, object: pod } = facts;
  const next = typeof known.next === 'string' ? known.next : known.next(facts, image);
  // A build on the node gets this error with `Always`, which is a common mistake with `minikube docker-env`.
  const mayUseOwn = !isRejection(kind) || kind === 'missing-or-private';
  if (!mayUseOwn || imagePullPolicy !== 'Always' || !hasImage(node, image))
    return { reason: known.reason, next };

  const where = pod && controllerOf(pod) ? "in the workload's pod template" : 'and recreate the pod';
  return {
    reason:
      `${known.reason} Node ${node?.metadata.name} already has the image, but \`imagePullPolicy: Always\`, ` +
      'the default for `latest` or no tag, makes it ask the registry.',
    next:
      `Set \`imagePullPolicy: IfNotPresent\` ${where}, so that nodes that have the image use their copy. ` +
      `Alternatively, ${next.charAt(0).toLowerCase()}${next.slice(1)}`,
  };
}

/**
 * Returns the newest event with this reason, unless its container has had an event of the kind `outdatedBy`
 * since.
 */
function current(facts: Facts, reason: string, outdatedBy: string): Event | undefined {
  const event = findEvent(facts, [reason]);
  const outdates = (other: Event, { involvedObject }: Event) =>
    other.reason === outdatedBy && other.involvedObject.fieldPath === involvedObject.fieldPath;
  return event && !facts.events.some((other) => outdates(other, event) && timeOf(other) > timeOf(event))
    ? event
    : undefined;
}

/** Returns what a pod's events say about where its images came from, if the user may not expect it. */
export function imageNotes(facts: Facts<Pod>): Explanation[] {
  const { name } = facts.subject;
  const note = (event: Event | undefined, answer: string, next: string) =>
    event === undefined ? [] : [because('image-source', `${answer} ${next}`, [eventText(event)], next)];
  return [
    ...note(
      current(facts, 'HostImageDiffers', 'Pulled'),
      `Pod ${name} may not run your latest build, because the host has a different image under the same tag.`,
      "To use the host's image, load it as the event says, or give each build a new tag.",
    ),
    ...note(
      current(facts, 'RegistryMirrorSkipped', 'Pulling'),
      `A registry mirror did not deliver an image of pod ${name}.`,
      'If it is down, repair it, or remove it as docs/image.md describes and run `kubelab stop` and `kubelab start`.',
    ),
  ];
}

function hasImage(node: Node | undefined, image: string): boolean {
  const wanted = versionOf(image);
  return (node?.status?.images ?? []).some(({ names }) => names?.some((name) => versionOf(name) === wanted));
}

/** Docker lists `nginx:latest`, and containerd `docker.io/library/nginx:latest`. A digest overrides a tag. */
function versionOf(image: string): string {
  const { registry, path, tag = 'latest', digest } = parseImageName(image);
  return `${registry}/${path} ${digest ?? tag}`;
}

/** Returns the argument for `docker login`, which needs none for Docker Hub. */
function registryIn(image: string): string[] {
  const { registry } = parseImageName(image);
  return registry === DEFAULT_REGISTRY ? [] : [registry];
}

function architectureStep(node: Node | undefined): string {
  const architecture = node?.status?.nodeInfo?.architecture || 'ARCHITECTURE';
  const build = shellWords('docker', 'build', '--platform', `linux/${architecture}`);
  return `Use an image for the node's architecture, or build one with \`${build}\` and a new tag.`;
}

export const EXEC_FORMAT = /exec format error/i;

/** The kernel also gives this error for a script without an interpreter. `clause` is about the container. */
export function explainExecFormat(node: Node | undefined): {
  readonly clause: string;
  readonly next: string;
} {
  const architecture = node?.status?.nodeInfo?.architecture;
  return {
    clause:
      "cannot run its program, which was probably built for a different CPU architecture than the node's" +
      (architecture ? ` (${architecture})` : ''),
    next: `${architectureStep(node)} If the program is a script, check that its first line starts with \`#!\`.`,
  };
}
