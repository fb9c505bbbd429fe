import type { FlagSpecs } from '@kubelab/component-base';
import { metricsPortFlags } from '@kubelab/component-base/metrics-port';

export const imagesFlags = {
  listen: {
    type: 'string',
    default: '0.0.0.0:5443',
    description: 'the host:port on which nodes ask for images',
  },
  'client-ca-file': {
    type: 'string',
    required: true,
    description: "the CA that signed the clients' certificates",
  },
  'tls-cert-file': { type: 'string', required: true, description: 'the serving certificate' },
  'tls-private-key-file': {
    type: 'string',
    required: true,
    description: 'the key of the serving certificate',
  },
  'registry-listen': {
    type: 'list',
    default: [],
    description:
      "each host:port on which a registry is served, without TLS or logins; use the lab's own network only",
  },
  'member-pods-server': {
    type: 'string',
    description: "the URL of the API server in which the lab's containers are shown as pods",
  },
  'host-routes': {
    type: 'list',
    default: [],
    description: "the networks of pods and Services to which the engine's machine gets routes through a node",
  },
  'images-dir': {
    type: 'string',
    required: true,
    description: 'the folder with image archives and their index',
  },
  ...metricsPortFlags,
} as const satisfies FlagSpecs;
