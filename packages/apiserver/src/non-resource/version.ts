import { KUBERNETES_MINOR, KUBERNETES_VERSION } from '@kubelab/component-base';
import { jsonBody } from '../respond/body.ts';
import type { NonResourceRoute } from './handler.ts';

/**
 * The server version in the format that clients parse. The build metadata (`+kubelab`) identifies kubelab.
 */
export const VERSION = {
  major: '1',
  minor: String(KUBERNETES_MINOR),
  gitVersion: KUBERNETES_VERSION,
  // Clients expect a hexadecimal commit hash. In git, all zeros means no commit.
  gitCommit: '0'.repeat(40),
  gitTreeState: 'clean',
  buildDate: '1970-01-01T00:00:00Z',
  goVersion: 'none',
  compiler: 'node',
  platform: `${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
} as const;

const COMPATIBILITY = {
  emulationMajor: '1',
  emulationMinor: String(KUBERNETES_MINOR),
  minCompatibilityMajor: '1',
  minCompatibilityMinor: String(KUBERNETES_MINOR - 1),
};

/** The OpenAPI v3 document that describes `/version`. */
export function versionDocument(): object {
  const name = 'io.k8s.apimachinery.pkg.version.Info';
  const required = Object.keys(VERSION);
  const properties = Object.fromEntries(
    [...required, ...Object.keys(COMPATIBILITY)].map((key) => [key, { type: 'string', default: '' }]),
  );
  const content = { 'application/json': { schema: { $ref: `#/components/schemas/${name}` } } };
  const responses = { 200: { description: 'OK', content }, 401: { description: 'Unauthorized' } };
  return {
    openapi: '3.0.0',
    info: { title: 'Kubernetes', version: VERSION.gitVersion },
    paths: { '/version/': { get: { tags: ['version'], operationId: 'getCodeVersion', responses } } },
    components: { schemas: { [name]: { type: 'object', required, properties } } },
  };
}

export function versionRoute(): NonResourceRoute {
  return {
    path: '/version',
    handle: () =>
      jsonBody(200, { ...VERSION, ...COMPATIBILITY, goVersion: process.version }, { pretty: true }),
  };
}
