/** The Docker engine, and the containers, network and image of a lab that runs on it. */
export {
  containerName,
  containerPaths,
  networkName,
} from '../drivers/docker/containers.ts';
export { engineGaps, threadedObstacle } from '../drivers/engine-gaps.ts';
export { DockerDriver } from '../drivers/docker/driver.ts';
export { docker, NO_SUCH_OBJECT, tryDocker } from '../drivers/docker/engine.ts';
export { removeImages } from '../drivers/docker/image.ts';
export { kindNetworkObstacle } from '../drivers/docker/kind-network.ts';
export { useEngineOf } from '../drivers/docker/lab-engine.ts';
export { networkMtu, wayOutMtu } from '../drivers/docker/network.ts';
export { removeObjects } from '../drivers/docker/objects.ts';
export {
  discoverEngine,
  engineKind,
  findEngine,
  obstacleOf,
  probeDocker,
  refusal,
  THIS_HOST,
  WAKING_MS,
} from '../drivers/docker/probe.ts';
export {
  CONTROLLER_SIGNALS,
  type MemberCommands,
  requireOwnContainers,
} from '../drivers/docker/shared-container.ts';
export { ContainerLab } from '../in-container/container-lab.ts';
export { watchContainers } from '../in-container/watch.ts';
