/** Commands that a node's containerd cannot carry out, each with what to use instead. */
import { HttpError } from '../../http-error.ts';
import type { Route } from './server.ts';

const DOCKER_LAB = 'a lab made by "kubelab up --runtime docker" has Docker on its nodes';
const ON_MACHINE = 'build it with the machine\'s own engine, and "kubelab load" takes it to all nodes';
const NETWORKS = 'pods\' networks are the cluster\'s: "kubelab shell <node> -- ip address" shows them';

const REFUSED: readonly (readonly [string, string])[] = [
  [
    'POST /containers/create',
    `containers of this node are made by its kubelet: use "kubectl run"; or ${DOCKER_LAB}`,
  ],
  [
    'POST /containers/{id}/start',
    'containerd starts a container only once: its kubelet starts the next one, or "kubectl replace --force" the pod',
  ],
  [
    'POST /containers/{id}/pause',
    `containers of this node cannot be paused; "kubelab pause" stops the whole node, or ${DOCKER_LAB}`,
  ],
  [
    'POST /containers/{id}/unpause',
    'containers of this node cannot be paused; "kubelab resume" lets a paused node go on',
  ],
  [
    'POST /containers/{id}/update',
    'the kubelet sets the limits: use "kubectl patch pod <pod> --subresource resize"',
  ],
  [
    'POST /containers/{id}/rename',
    'the kubelet knows its containers by their names, so they stay as they are',
  ],
  ['GET /containers/{id}/changes', `containerd does not tell what a container has changed; ${DOCKER_LAB}`],
  ['POST /commit', `containerd makes no images: ${ON_MACHINE}`],
  ['POST /build', `containerd builds no images: ${ON_MACHINE}`],
  ['POST /session', `containerd builds no images: ${ON_MACHINE}`],
  ['POST /grpc', `containerd builds no images: ${ON_MACHINE}`],
  ['POST /build/prune', 'containerd builds no images, so there is no cache of builds'],
  ['GET /images/search', "containerd does not search registries; use the client of the machine's own engine"],
  [
    'POST /auth',
    'containerd keeps no logins: use "kubectl create secret docker-registry" and imagePullSecrets',
  ],
  ['GET /networks', NETWORKS],
  ['POST /networks/create', NETWORKS],
  ['POST /networks/prune', NETWORKS],
  ['POST /volumes/create', "volumes of this node are the kubelet's: use a PersistentVolumeClaim"],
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
      throw new HttpError(404, `a node with containerd has no ${kind} of Docker`);
    },
  })),
];
