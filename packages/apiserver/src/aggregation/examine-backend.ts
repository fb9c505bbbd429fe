import { type APIService, EndpointSlice, isEndpointReady, SERVICE_NAME_LABEL, Service } from '@kubelab/api';
import { harmless } from '@kubelab/component-base/errors';
import type { Lookup } from '../objects/lookup.ts';
import { connectionErrorText } from '../outbound/trust.ts';
import type { Ask } from './backends.ts';
import { remoteResources } from './remote-resources.ts';

/** The APIService's `Available` condition. */
export interface Availability {
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

export interface Examination {
  readonly availability: Availability;
  /** The aggregated server's resources, if it lists them. */
  readonly resources?: readonly object[] | undefined;
  /** The aggregated server's OpenAPI paths. Only set if the server is available. */
  readonly found?: {
    /** The URLs of its OpenAPI v3 documents by path. Undefined if the server did not return an index. */
    readonly openapiPaths: Readonly<Record<string, { readonly serverRelativeURL?: string }>> | undefined;
    readonly lacksOpenapiV3: boolean;
  };
}

const unavailable = (reason: string, message: string): Examination => ({
  availability: { status: 'False', reason, message },
});

/**
 * Checks that the Service exists, exposes the requested port, has endpoints, and responds to discovery. The
 * checks run in the same order as in upstream.
 */
export async function examineBackend(apiService: APIService, ask: Ask, lookup: Lookup): Promise<Examination> {
  const { group = '', version = '', service } = apiService.spec;
  const { namespace = '', name = '', port = 443 } = service ?? {};
  const place = `service/${name} in "${namespace}"`;
  const found = lookup.get(Service, `${namespace}/${name}`);
  if (found === undefined) return unavailable('ServiceNotFound', `${place} is not present`);
  const { type = 'ClusterIP', ports = [], clusterIP, externalName } = found.spec;
  if (type === 'ClusterIP') {
    const servicePort = ports.find((one) => one.port === port);
    if (servicePort === undefined)
      return unavailable('ServicePortError', `${place} is not listening on port ${port}`);
    const slices = lookup
      .list(EndpointSlice, namespace)
      .filter(({ metadata }) => metadata.labels?.[SERVICE_NAME_LABEL] === name);
    if (slices.length === 0)
      return unavailable('EndpointsNotFound', `cannot find endpointslices for ${place}`);
    const portName = servicePort.name ?? '';
    if (!slices.some((slice) => isReady(slice, portName)))
      return unavailable(
        'MissingEndpoints',
        `endpointslices for ${place} have no addresses with port name "${portName}"`,
      );
  }

  const host = type === 'ExternalName' ? externalName : clusterIP;
  const url = `https://${host?.includes(':') === true ? `[${host}]` : host}:${port}/apis/${group}/${version}`;
  const noAnswer = (why: string) =>
    unavailable('FailedDiscoveryCheck', `failing or missing response from ${url}: ${why}`);
  try {
    const { code, json } = await ask(`/apis/${group}/${version}`);
    const resources = await remoteResources(apiService, json, ask).catch(
      harmless('discovery marks the group as stale'),
    );
    if (code < 200 || code > 299) return { ...noAnswer(`bad status from ${url}: ${code}`), resources };
    const index = await ask('/openapi/v3').catch(
      harmless('OpenAPI is optional, and the next check asks again'),
    );
    return {
      availability: { status: 'True', reason: 'Passed', message: 'all checks passed' },
      resources,
      found: {
        openapiPaths: (index?.json as { paths?: Record<string, { serverRelativeURL?: string }> } | undefined)
          ?.paths,
        lacksOpenapiV3: index?.code === 404,
      },
    };
  } catch (error) {
    return noAnswer(`Get "${url}": ${connectionErrorText(error)}`);
  }
}

function isReady({ endpoints = [], ports = [] }: EndpointSlice, portName: string): boolean {
  const hasPort = ports.some((one) => (one.name ?? '') === portName && one.port !== undefined);
  return hasPort && endpoints.some(isEndpointReady);
}
