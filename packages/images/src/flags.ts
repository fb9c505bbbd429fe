import type { FlagSpecs } from '@kubelab/component-base';
import { metricsPortFlags } from '@kubelab/component-base/metrics-port';

export const imagesFlags = {
  listen: {
    type: 'string',
    default: '0.0.0.0:5443',
    description: 'the host:port on which images are served to nodes',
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
      "the host:port addresses on which to serve the registry, without TLS; use only the lab's own network, or 0.0.0.0 in a container",
  },
  'images-dir': {
    type: 'string',
    required: true,
    description: 'the folder with image archives and their index',
  },
  'cache-dir': {
    type: 'string',
    description: 'the folder in which public images are cached; without it, nodes pull them directly',
  },
  'config-dir': {
    type: 'string',
    description:
      "the folder with the cache's mirrors and proxy (node.json) and CAs (certs/); default: --images-dir",
  },
  ...metricsPortFlags,
} as const satisfies FlagSpecs;
