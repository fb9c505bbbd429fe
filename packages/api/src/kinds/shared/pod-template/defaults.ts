/** Defaulting for pod specs, including their containers and volumes. Applies to both pods and pod templates. */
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

/** Returns the default `imagePullPolicy`. An untagged or `latest` image may change, so it is always pulled. */
export function pullPolicyOf(image: string): 'Always' | 'IfNotPresent' {
  const [tagged = '', digest] = image.split('@');
  const name = tagged.slice(tagged.lastIndexOf('/') + 1);
  const colon = name.indexOf(':');
  const tag = colon === -1 ? undefined : name.slice(colon + 1);
  if (tag === undefined) return digest === undefined ? 'Always' : 'IfNotPresent';
  return tag === 'latest' ? 'Always' : 'IfNotPresent';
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
