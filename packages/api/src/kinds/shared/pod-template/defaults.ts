/**
 * Defaulting for pod specs, including their containers and volumes. Applies to both pods and pod templates.
 */
import type { EnvVarSource } from '../../../generated/kinds.ts';
import type {
  Container,
  DownwardAPIVolumeFile,
  EphemeralContainer,
  HTTPGetAction,
  PodSpec,
  PodTemplateSpec,
  Probe,
  Volume,
  VolumeProjection,
} from '../../../generated/types.ts';
import type { NewMeta } from '../../../meta.ts';
import { defaultClaimSpec } from '../claim-spec.ts';
import { canonicalizeRequirements, canonicalizeResources } from '../resources.ts';
import { defaultDriverSources } from '../volume-sources.ts';

export function defaultPodSpec(spec: PodSpec): void {
  spec.dnsPolicy ||= 'ClusterFirst';
  spec.restartPolicy ||= 'Always';
  // kubectl debug expects this field to exist.
  spec.securityContext ??= {};
  spec.terminationGracePeriodSeconds ??= 30;
  spec.schedulerName ||= 'default-scheduler';
  mirrorServiceAccount(spec);
  for (const container of allContainers(spec)) defaultContainer(container);
  for (const volume of spec.volumes ?? []) defaultVolume(volume);
  canonicalizeRequirements(spec.resources);
  canonicalizeResources(spec.overhead);
}

/** Keeps `serviceAccountName` and its deprecated alias `serviceAccount` in sync. */
export function mirrorServiceAccount(spec: PodSpec): void {
  spec.serviceAccountName ||= spec.serviceAccount;
  if (spec.serviceAccountName) spec.serviceAccount = spec.serviceAccountName;
  else {
    delete spec.serviceAccountName;
    delete spec.serviceAccount;
  }
}

export function defaultPodTemplate(template: PodTemplateSpec | undefined): void {
  if (template === undefined) return;
  template.spec ??= { containers: [] };
  defaultPodSpec(template.spec);
  dropInitContainerAnnotations(template.metadata);
}

const INIT_CONTAINER_ANNOTATIONS = ['alpha', 'beta'].flatMap((stage) =>
  ['init-containers', 'init-container-statuses'].map((name) => `pod.${stage}.kubernetes.io/${name}`),
);

/**
 * Removes the annotations that declared init containers before the field existed, so that no old kubelet acts
 * on them.
 */
export function dropInitContainerAnnotations(metadata: NewMeta | undefined): void {
  if (metadata?.annotations === undefined) return;
  for (const key of INIT_CONTAINER_ANNOTATIONS) Reflect.deleteProperty(metadata.annotations, key);
  if (Object.keys(metadata.annotations).length === 0) delete metadata.annotations;
}

function allContainers(spec: PodSpec) {
  return [...(spec.initContainers ?? []), ...(spec.containers ?? []), ...(spec.ephemeralContainers ?? [])];
}

/** With hostNetwork, `hostPort` defaults to `containerPort`. This applies to pods only, not to templates. */
export function defaultHostPorts(spec: PodSpec): void {
  for (const container of [...(spec.initContainers ?? []), ...(spec.containers ?? [])]) {
    for (const port of container.ports ?? []) port.hostPort ||= port.containerPort;
  }
}

function defaultContainer(container: Container | EphemeralContainer): void {
  container.imagePullPolicy ||= pullPolicyOf(container.image ?? '');
  container.terminationMessagePath ||= '/dev/termination-log';
  container.terminationMessagePolicy ||= 'File';
  container.resources ??= {};
  canonicalizeRequirements(container.resources);
  for (const port of container.ports ?? []) port.protocol ||= 'TCP';
  for (const { valueFrom } of container.env ?? []) defaultDownwardRef(valueFrom ?? {});
  for (const probe of [container.livenessProbe, container.readinessProbe, container.startupProbe])
    defaultProbe(probe);
  defaultHttpGet(container.lifecycle?.postStart?.httpGet);
  defaultHttpGet(container.lifecycle?.preStop?.httpGet);
}

const IMAGE_CHARACTERS_MAX = 1024;
const REGISTRY = /([a-zA-Z0-9]+([-.]+[a-zA-Z0-9]+)*|\[[\da-fA-F:]+\])(:\d+)?/.source;
const PATH_SEGMENT = /[a-z0-9]+((\.|__?|-+)[a-z0-9]+)*/.source;
const LATEST_IMAGE = new RegExp(`^(${REGISTRY}/)?${PATH_SEGMENT}(/${PATH_SEGMENT})*(:latest(@.+)?)?$`);

/**
 * Returns the default `imagePullPolicy`. An untagged or `latest` image may change, so it is always pulled if
 * its name is valid.
 */
export function pullPolicyOf(image: string): 'Always' | 'IfNotPresent' {
  return image.length <= IMAGE_CHARACTERS_MAX && LATEST_IMAGE.test(image) ? 'Always' : 'IfNotPresent';
}

function defaultProbe(probe: Probe | undefined): void {
  if (probe === undefined) return;
  probe.timeoutSeconds ||= 1;
  probe.periodSeconds ||= 10;
  probe.successThreshold ||= 1;
  probe.failureThreshold ||= 3;
  defaultHttpGet(probe.httpGet);
  if (probe.grpc !== undefined) probe.grpc.service ??= '';
}

function defaultHttpGet(action: HTTPGetAction | undefined): void {
  if (action === undefined) return;
  action.path ||= '/';
  action.scheme ||= 'HTTP';
}

const FILE_MODE = 0o644;
const TOKEN_SECONDS = 3600;

function defaultVolume(volume: Volume): void {
  const hasSource = Object.entries(volume).some(
    ([field, value]) => field !== 'name' && value !== undefined && value !== null,
  );
  if (!hasSource) volume.emptyDir = {};
  for (const source of [volume.secret, volume.configMap, volume.downwardAPI, volume.projected]) {
    if (source !== undefined) source.defaultMode ??= FILE_MODE;
  }
  if (volume.hostPath !== undefined) volume.hostPath.type ??= '';
  if (volume.image !== undefined) volume.image.pullPolicy ||= pullPolicyOf(volume.image.reference ?? '');
  defaultDriverSources(volume);
  const claim = volume.ephemeral?.volumeClaimTemplate;
  if (claim !== undefined) defaultClaimSpec((claim.spec ??= {}));
  for (const item of volume.downwardAPI?.items ?? []) defaultDownwardRef(item);
  for (const source of volume.projected?.sources ?? []) defaultProjection(source);
}

function defaultProjection(source: VolumeProjection): void {
  if (source.serviceAccountToken !== undefined)
    source.serviceAccountToken.expirationSeconds ??= TOKEN_SECONDS;
  for (const item of source.downwardAPI?.items ?? []) defaultDownwardRef(item);
}

function defaultDownwardRef({ fieldRef, resourceFieldRef }: EnvVarSource | DownwardAPIVolumeFile): void {
  if (fieldRef !== undefined) fieldRef.apiVersion ||= 'v1';
  // The default divisor is "0", which has the same effect as a divisor of 1.
  if (resourceFieldRef !== undefined) resourceFieldRef.divisor ??= '0';
}
