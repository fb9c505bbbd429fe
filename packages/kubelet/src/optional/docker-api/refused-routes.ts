/** Commands that a node's containerd does not support, each with a suggested alternative. */
import { HttpError } from '../../http-error.ts';
import type { Route } from './server.ts';

const DOCKER_LAB = 'use "kubelab up --runtime docker" for nodes that run Docker';
const ON_MACHINE = 'build it on the host, and copy it to the nodes with "kubelab load"';
const NETWORKS = 'the cluster manages pod networks: "kubelab shell <node> -- ip address" shows them';

const REFUSED: readonly (readonly [string, string])[] = [
  [
    'POST /containers/create',
    `the kubelet creates the containers on this node: use "kubectl run", or ${DOCKER_LAB}`,
  ],
  [
    'POST /containers/{id}/start',
    'containerd starts a container only once: wait for the kubelet to replace it, or recreate the pod with "kubectl replace --force"',
  ],
  [
    'POST /containers/{id}/pause',
    `containers of this node cannot be paused; "kubelab pause" stops the whole node, or ${DOCKER_LAB}`,
  ],
  [
    'POST /containers/{id}/unpause',
    'containers of this node cannot be paused; "kubelab resume" resumes a paused node',
  ],
  [
    'POST /containers/{id}/update',
    'the kubelet sets the limits: use "kubectl patch pod <pod> --subresource resize"',
  ],
  [
    'POST /containers/{id}/rename',
    'containers cannot be renamed, because the kubelet identifies them by name',
  ],
  [
    'GET /containers/{id}/changes',
    `containerd does not report changes to a container's files; ${DOCKER_LAB}`,
  ],
  ['POST /commit', `containerd cannot create images: ${ON_MACHINE}`],
  ['POST /build', `containerd cannot build images: ${ON_MACHINE}`],
  ['POST /session', `containerd cannot build images: ${ON_MACHINE}`],
  ['POST /grpc', `containerd cannot build images: ${ON_MACHINE}`],
  ['POST /build/prune', 'containerd cannot build images, so there is no build cache'],
  ['GET /images/search', 'containerd does not search registries; use Docker on the host'],
  [
    'POST /auth',
    'containerd does not store credentials: use "kubectl create secret docker-registry" and imagePullSecrets',
  ],
  ['GET /networks', NETWORKS],
  ['POST /networks/create', NETWORKS],
  ['POST /networks/prune', NETWORKS],
  ['POST /volumes/create', 'the kubelet manages the volumes on this node: use a PersistentVolumeClaim'],
];

/** `docker inspect` tries every kind of object in turn, and continues after "not found". */
const ABSENT = ['networks', 'volumes', 'services', 'tasks', 'nodes', 'secrets', 'configs', 'plugins'];

export const refusedRoutes: readonly Route[] = [
  ...REFUSED.map(([on, why]) => ({
    on,
    handle: () => {
      throw new HttpError(501, why);
    },
  })),
  ...ABSENT.map((kind) => ({
    on: `GET /${kind}/{name}`,
    handle: () => {
      throw new HttpError(404, `a node with containerd has no Docker ${kind}`);
    },
  })),
];
