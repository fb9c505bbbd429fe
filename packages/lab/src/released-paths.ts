/**
 * An earlier release exported each source file as `@kubelab/lab/<path>`. Those paths now lead here, to the
 * names that they had. kubelab itself does not import them.
 */
import { hostOf as hostAmong } from './core/control-plane-pods.ts';
import { dashboardFlags as dashboardArguments } from './core/member-command.ts';
import type { LabPlan, MemberKind, MemberPlan } from './core/plan.ts';

export { isPodReady as isReady, isPodTerminal as hasEnded } from '@kubelab/api/pods';
export { upstreamLeaders } from './api.ts';
export { ComposeDriver } from './compose/driver.ts';
export { composeFile, composeMtuOverlay, composeOverlay } from './compose/file.ts';
export { composeInit } from './compose/init.ts';
export { composeLab, planOfContainers } from './compose/open.ts';
export {
  API_PORT_VARIABLE,
  COMPOSE_LAB,
  COMPOSE_PORTS,
  composePlan,
  PAGE_PORT_VARIABLE,
  REGISTRY_PORT,
  REGISTRY_PORT_VARIABLE,
  WEB_PORT_VARIABLE,
  WEB_PORTS_WORD,
  WEB_TLS_PORT_VARIABLE,
} from './compose/plan.ts';
export { refusalInside, refusalOfEngine } from './compose/require-engine.ts';
export {
  componentOf,
  CONTROL_PLANE_ROLE,
  controlPlaneCount,
  controlPlaneNodes,
  controlPlaneSettings,
  fixedPodCidr,
  hostedBy,
  manifestName,
  MEMBER_IMAGE,
  memberManifest,
  workerCount,
} from './core/control-plane-pods.ts';
export { composeCommand } from './core/description.ts';
export {
  hasIpv6,
  labNetworks,
  memberAddresses,
  memberCidrIpv6,
  memberIpv6,
  nodeIps,
  ownNodeAddresses,
  withRoomFor,
} from './core/ip-family.ts';
export {
  freeNodeAddress,
  freeNodeName,
  JOIN_CONFIG,
  JOIN_GROUP,
  JOIN_LINKS,
  NODE_ACCOUNTS,
  nodeEnvironmentOf,
  parseLinks,
  parseToken,
  planJoined,
  VNI_MAX,
} from './core/joining.ts';
export { lastError, readableLine } from './core/last-error.ts';
export { controlUrl, masters, memberCommand, pageUrl, registryForward } from './core/member-command.ts';
export { asRanges, listNames, namesOf } from './core/member-ranges.ts';
export { marksPatch } from './core/node-marks.ts';
export {
  apiAddress,
  findMember,
  fromHost,
  hostAddress,
  inside,
  LESSON_NODES,
  machineName,
  MEMBER_KINDS,
  membersOf,
  NODES_MAX,
  nthAddress,
} from './core/plan.ts';
export { extendPlan, planLab, planMember, relocatePlan, requestOf } from './core/planning.ts';
export {
  hasProxy,
  isLoopbackUrl,
  proxiesOf,
  PROXY_VARIABLES,
  proxyVariables,
  withoutLoopback,
} from './core/proxies.ts';
export { leadsUnelected, MARKS_FILE, refuseCompose, requireOwnPart } from './core/released.ts';
export { sharedProcessOf, SUPERVISOR } from './core/shared-processes.ts';
export { firstToStart, withoutStandby } from './core/standby.ts';
export { clocksOf, clocksOfLab } from './core/timings.ts';
export { CONTROL_PLANE_MAX, HOLLOW_NODES_MAX, IP_FAMILIES } from './core/up-settings.ts';
export { upstreamFlags } from './core/upstream-flags.ts';
export {
  flagName,
  isPart,
  isSetByLab,
  isUpstream,
  PARTS,
  PROGRAM_NAMES,
  readParts,
  upstreamProgram,
  withArgs,
} from './core/upstream.ts';
export { bundleMembers, sourcesHash } from './drivers/bundle-members.ts';
export {
  CONTAINER_PATHS,
  containerName,
  containerSpec,
  dataVolumeName,
  HOSTED_PATHS,
  IPV6_SYSCTLS,
  MEMBER,
  networkName,
  NODE_ENTRY,
  NODE_PRIVILEGES,
  nodeLimits,
  SHARED_VOLUMES,
  sharedVolumeName,
  volumeMount,
  WITHOUT_SELINUX_LABEL,
} from './drivers/docker/containers.ts';
export { mergeRegistries, registriesOfEngine } from './core/engine-registries.ts';
export {
  ANY_ENGINE,
  hasSecurityOption,
  hidePassword,
  isWsl,
  PODMAN_REFUSED,
  readEngine,
  refusalOf,
  socketOf,
  USE_DOCKER,
  USE_ROOTFUL,
  USUAL_MTU,
  USUAL_SOCKET,
} from './drivers/docker/core/engine.ts';
export { DockerDriver } from './drivers/docker/driver.ts';
export { askEngine } from './drivers/docker/engine-api.ts';
export { docker, EngineError, explain, inspectContainers, tryDocker } from './drivers/docker/engine.ts';
export { ensureImage, IMAGE_PROGRAM, PUBLIC_BASE, removeImages } from './drivers/docker/image.ts';
export { ensureNetwork, MTU_OPTION, networkMtu, wayOutMtu } from './drivers/docker/network.ts';
export {
  COMPOSE_LABELS,
  imageInUse,
  LABELS,
  labId,
  labLabels,
  refuseOtherLabs,
  removeObjects,
  takeFilesBack,
} from './drivers/docker/objects.ts';
export { cutContainer, CutMarks, reconnectContainer } from './drivers/docker/operations.ts';
export {
  engineSocket,
  findEngine,
  obstacleOf,
  probeDocker,
  refusal,
  THIS_HOST,
  WAKING_MS,
} from './drivers/docker/probe.ts';
export { inspectInEngine, saveFromEngine } from './drivers/docker/released-images.ts';
export { holdContainers, placesInContainers, viaContainer } from './drivers/docker/released-saves.ts';
export { hostedProcesses } from './drivers/docker/released.ts';
export {
  commandsIn,
  CONTROLLER_SIGNALS,
  onlyLinesOf,
  refuseAlone,
  requireOwnContainers,
  sharedCommand,
  sharingWith,
} from './drivers/docker/shared-container.ts';
export { moveManifest, signalHosted } from './drivers/docker/static-pods.ts';
export { DOCKER_SOCKET } from './drivers/driver.ts';
export { HollowDriver } from './drivers/hollow/driver.ts';
export { NetnsDriver } from './drivers/netns/driver.ts';
export { routeNode } from './drivers/netns/host-routes.ts';
export { applyLinks, ensureLink } from './drivers/netns/links.ts';
export {
  addressCommands,
  forwardRules,
  hostRules,
  namespacesOf,
  networkNames,
  nodeCommands,
  nodeNamespace,
  portCommand,
  routeCommands,
  uplinkCommands,
} from './drivers/netns/network.ts';
export { nodeCgroup, nodeProcess } from './drivers/netns/node-spec.ts';
export { probeNetns } from './drivers/netns/probe.ts';
export { checkKernel, HostRoutes } from './drivers/netns/released.ts';
export { hostedStatus, placeManifest } from './drivers/netns/static-pods.ts';
export { ProcessDriver } from './drivers/process-driver.ts';
export { processSpec } from './drivers/process-spec.ts';
export { hostedLog, manifestToPlace, newestLog, writeManifest } from './drivers/released.ts';
export {
  moveManifestAway,
  moveManifestAway as removeManifest,
  nodeConfigFolder,
  prepareHosts,
} from './drivers/static-pods.ts';
export { askSupervisor, serveSupervisor } from './drivers/supervisor-protocol.ts';
export { lastFault, logFault, loggedFaults, noteFault, OPERATIONS } from './fault-log.ts';
export { canListen, claimPlan, freePort } from './folder/allocate.ts';
export { authoritiesOfCheckout, privateAuthorities, readCertificates } from './folder/authorities.ts';
export {
  claimOf,
  nameOf,
  otherClaims,
  overlap,
  withdrawClaim,
  withOwnName,
  writeClaim,
} from './folder/claims.ts';
export {
  DAEMON_CONFIG,
  daemonConfig,
  engineEnvironment,
  proxiesOfDaemon,
  readEngineSettings,
  readMachineConfig,
  withMachineSettings,
  writeDaemonConfig,
} from './folder/engine-config.ts';
export { flushFolder, flushLab } from './drivers/flush.ts';
export { LabFolder, labHome, labNames } from './folder/folder.ts';
export { engineSettings, writeNodeFiles } from './folder/node-files.ts';
export { giveToOwnerOf, hasForeignFolder } from './folder/owners.ts';
export { ensurePki, labPkiPlan } from './folder/pki.ts';
export { storeAccess } from './folder/store-access.ts';
export { readArchive } from './images/archive.ts';
export { checkTar, freeBytes, leadsOut, TarRefusal } from './images/check-tar.ts';
export { imageConfig, writeEmptyImage } from './images/empty-image.ts';
export { normalizeImage } from './images/reference.ts';
export { ImageStore } from './images/store.ts';
export { BUNDLES, KUBELAB, mainFile, sourceFile } from './main-file.ts';
export {
  driverOf,
  openCompose,
  openFolder,
  openForRemoval,
  openLab,
  requireMember,
  requireMembers,
} from './open.ts';
export { inTurns, isOperation, operate, setDown } from './operate.ts';
export { cgroupFolders, isUnified, removeCgroup, setFrozen } from './processes/cgroups.ts';
export { endLeftovers, recordPids } from './processes/leftovers.ts';
export { ProcessManager as Keeper } from './processes/process-manager.ts';
export { spawnProcess } from './processes/spawn.ts';
export { startProxy, stopProxy } from './proxy/control.ts';
export { isForeign, proxy } from './proxy/member.ts';
export { CommandError, run, runHere, tryRun } from './run.ts';
export { saveFiles } from './saves/claim-files.ts';
export {
  differences,
  eventChanges,
  keysOf,
  podsUsing,
  podsWhere,
  readyEndpoints,
} from './saves/core/differences.ts';
export {
  EVENTS,
  isLeftAlone,
  LEASES,
  NODE_LEASES,
  nodeOf,
  NODES,
  objectOf,
  podOf,
  PODS,
  REGISTRY,
  SLICES,
  toSave,
  under,
  valueOf,
} from './saves/core/objects.ts';
export { endPods, POLL_MS } from './saves/end-pods.ts';
export { goBack } from './saves/go-back.ts';
export { labSite } from './saves/lab-site.ts';
export { takeTurn } from './lock.ts';
export { changedVolumes, restoreFiles } from './saves/released.ts';
export { Reset } from './saves/reset.ts';
export { FIRST_READY, requireSaveName, SaveFolder } from './saves/save-folder.ts';
export { saveFirstReady, saveLab } from './saves/save.ts';
export { StoreCopy } from './saves/store-copy.ts';
export { keyBytes, keyText, operationOf, StoreGateway, StoreRefusal } from './saves/store-gateway.ts';
export { EXACT, HARMLESS } from './drivers/volume-archive.ts';
export { findProgram, isProgram, missingTools } from './tools.ts';

export const ROOTLESS_REFUSED =
  "the Docker engine is rootless, and kubelab's nodes need one that runs as root";

export const probeHollow = () => Promise.resolve({ ok: true });

export function hostOf(kind: MemberKind, index: number, controlPlaneCount: number): string | undefined {
  const nodes = Array.from({ length: controlPlaneCount }, (_, at) => `node-${at + 1}`);
  return hostAmong(kind, index, nodes);
}

export function dashboardFlags(
  plan: LabPlan,
  member: MemberPlan,
  config: string,
): Readonly<Record<string, string | undefined>> {
  const words = dashboardArguments(plan, member, { config, data: '' });
  return Object.fromEntries(words.map((word) => word.slice(2).split(/=(.*)/s, 2) as [string, string]));
}
