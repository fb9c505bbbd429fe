/** A lab's plan, and everything that is derived from it without I/O: addresses, command lines and timings. */
export {
  type Choice,
  type Choices,
  hasChoices,
  IMPLIED_DEFAULTS,
  REQUIREMENTS,
  unmetRequirements,
  workTogether,
} from '../core/combinations.ts';
export { COMPOSE_LAB, COMPOSE_PORTS, composePlan, EXTRA_NODES } from '../compose/plan.ts';
export * from '../core/addon-pods.ts';
export * from '../core/built-in-addons.ts';
export {
  AUDIT_LOG,
  componentFiles,
  KUBEADM_PKI,
  MEMBER_ADDRESS,
} from '../core/component-files.ts';
export {
  controlPlaneNodes,
  hostedBy,
  KUBEADM_REQUESTS,
  nominalHosts,
  workerCount,
} from '../core/control-plane-pods.ts';
export { composeCommand } from '../core/compose-command.ts';
export {
  type DriverCapabilities,
  describeDriver,
  describeLab,
  describeMember,
  type MemberDescription,
  requireCapability,
  requireManagedMembers,
} from '../core/description.ts';
export {
  BRIDGE_GAP,
  controllerGap,
  effectOf,
  type Feature,
  type Gap,
  gapsNotice,
  withGaps,
} from '../core/gaps.ts';
export { labNetworks, ownNodeAddresses } from '../core/ip-family.ts';
export * from '../core/joining.ts';
export * from '../core/kind-addons.ts';
export { kubeadmServer } from '../core/kubeadm-layout.ts';
export { lastError, readableLine } from '../core/last-error.ts';
export {
  type FlagValues,
  flagList,
  memberCommand,
  pageUrl,
  registryForward,
} from '../core/member-command.ts';
export { listNames } from '../core/member-ranges.ts';
export {
  DOCKER_DIR,
  holdsNodeState,
  isWithin,
  KUBELET_DIR,
  mountAt,
} from '../core/mounts.ts';
export { changePlan, NODE_LISTS } from '../core/node-changes.ts';
export {
  changedMarksPatch,
  describeMarksChange,
  type MarkedNode,
  marksOf,
  marksPatch,
  type NodeMarks,
  stoppingPatch,
} from '../core/node-marks.ts';
export {
  isGeneratedNodeName,
  isNodeName,
  NODE_NAME_MAX,
} from '../core/node-names.ts';
export {
  type ApiListener,
  apiAddress,
  balancerOf,
  findMember,
  fromHost,
  hostAddress,
  inside,
  type JoinedLab,
  type JoinInfo,
  KUBELET_KUBECONFIG,
  type LabPlan,
  LESSON_NODES,
  MEMBER_KINDS,
  type MemberKind,
  type MemberPlan,
  machineName,
  membersOf,
  NODES_MAX,
} from '../core/plan.ts';
export {
  type Allocator,
  extendPlan,
  hostCount,
  type LabRequest,
  planLab,
  relocatePlan,
  requestedNode,
  requestOf,
} from '../core/planning.ts';
export { desiredState, planRestarts, type StartedWith } from '../core/restarts.ts';
export { hasProxy, isLoopbackUrl, PROXY_VARIABLES, proxiesOf } from '../core/proxies.ts';
export * from '../core/publishing.ts';
export type * from '../core/settings.ts';
export { SUPERVISOR } from '../core/shared-processes.ts';
export { firstToStart, withoutStandby } from '../core/standby.ts';
export { clocksOfLab } from '../core/timings.ts';
export * from '../core/up-settings.ts';
export {
  isSetByLab,
  isUpstream,
  type OutsideStore,
  PARTS,
  type Part,
  type PartArgs,
  type PartChoices,
  PROGRAM_NAMES,
  readParts,
  repeated,
  withArgs,
} from '../core/upstream.ts';
export {
  ANY_ENGINE,
  type Engine,
  type EngineAnswers,
  type EngineInfo,
  type EngineMode,
  type Host,
  hasSecurityOption,
  hidePassword,
  isWsl,
  type Obstacle,
  type RunningEngine,
  readEngine,
  refusalOf,
  socketOf,
  USUAL_MTU,
} from '../drivers/docker/core/engine.ts';
export {
  HIDDEN_LOGIN,
  nodeRegistries,
  OF_DESKTOP,
  type ProxyFiles,
} from '../core/engine-registries.ts';
export { CONTROLLERS } from '../drivers/docker/core/rootless.ts';
