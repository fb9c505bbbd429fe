/**
 * Builds the OpenAPI documents. OpenAPI v3 has an index and one document per group version, and v2 is a
 * single document.
 *
 * Servers use `writeOpenapiV3` and `writeOpenapiV2`, which write a document incrementally as bytes. Code that
 * needs to inspect a document uses the functions that return objects. The v3 index needs only each document's
 * hash, which is derived from the schema table.
 */
import { createHash } from 'node:crypto';
import table from '../generated/schema.json' with { type: 'json' };
import { KUBERNETES_MINOR, oncePer } from '@kubelab/component-base';
import { hasDefinition } from '../schema/index.ts';
import { resources, type ServedResource } from '../scheme.ts';
import { readDescriptions } from './descriptions.ts';
import { pathsFor } from './paths.ts';
import type { RemoteDocument } from './remote.ts';
import { type Json, schemasFor } from './schemas.ts';
import { SHARED_PARAMETERS } from './v2-parameters.ts';
import { pathsInV2, schemaInV2 } from './v2.ts';
import { writeDocument } from './write.ts';

export { objectDescriptions } from './descriptions.ts';
export { type RemoteDocument, remoteDocumentOf } from './remote.ts';
export { openapiV3From } from './v3-from-v2.ts';
export { encodeDocumentV2, V2_PROTOBUF } from './v2-protobuf.ts';

/** The version of the API description from which the table was generated. */
const API_VERSION = `v1.${KUBERNETES_MINOR}.0`;
/** Increase this whenever the generated OpenAPI documents change but the schema table does not. */
const FORMAT = 6;

type Served = readonly ServedResource[];

export interface OpenapiIndex {
  paths: Record<string, { serverRelativeURL: string }>;
}

/**
 * Returns the response body for `GET /openapi/v3`, with keys such as `api/v1` and `apis/apps/v1`. Each URL
 * contains a hash, so that clients can detect when their cached document is stale.
 */
export function openapiV3Index(served: Served = resources): OpenapiIndex {
  const paths = [...documentsOf(served).keys()].map((path): [string, { serverRelativeURL: string }] => [
    path,
    { serverRelativeURL: `/openapi/v3/${path}?hash=${openapiV3Hash(path, served)}` },
  ]);
  return { paths: Object.fromEntries(paths) };
}

/** The hash of the schema table. It is computed once per process, because the table is constant. */
let tableHash: string | undefined;

/** Returns a document's hash, which is also its ETag. It is upper-case hexadecimal, as in upstream. */
export function openapiV3Hash(path: string, served: Served = resources): string {
  tableHash ??= sha512(JSON.stringify(table));
  return sha512([FORMAT, API_VERSION, tableHash, ...servedUnder(path, served).map(hashOf)].join());
}

const hashOf = oncePer((resource: ServedResource) => sha512(JSON.stringify(resource)));

function sha512(text: string): string {
  return createHash('sha512').update(text).digest('hex').toUpperCase();
}

/**
 * Returns the response body for `GET /openapi/v3/<path>`, or undefined if there is no such document. Blocks
 * for about 20 ms.
 */
export function openapiV3(path: string, served: Served = resources): Json | undefined {
  const under = servedUnder(path, served);
  if (under.length === 0) return undefined;
  return {
    openapi: '3.0.0',
    info: { title: 'Kubernetes', version: API_VERSION },
    paths: pathsFor(under),
    components: { schemas: schemasFor(namesOf(under), readDescriptions()) },
  };
}

/** Like `openapiV3`, but writes JSON text incrementally. See `writeDocument`. */
export function writeOpenapiV3(
  path: string,
  served: Served = resources,
): Generator<void, Buffer[]> | undefined {
  const under = servedUnder(path, served);
  return under.length === 0 ? undefined : writeDocument('v3-json', API_VERSION, under, namesOf(under));
}

/**
 * Returns the response body for `GET /openapi/v2`. Blocks for about 100 ms, and longer with many custom
 * resources.
 */
export function openapiV2(served: Served = resources): Json {
  const all = [...documentsOf(served).values()].flat();
  const schemas = Object.entries(schemasFor(namesOf(all), readDescriptions()));
  return {
    swagger: '2.0',
    info: { title: 'Kubernetes', version: API_VERSION },
    paths: pathsInV2(pathsFor(all)),
    definitions: Object.fromEntries(schemas.map(([id, schema]) => [id, schemaInV2(id, schema as Json)])),
    parameters: SHARED_PARAMETERS,
  };
}

/** Like `openapiV2`, but writes JSON text or protobuf incrementally. See `writeDocument`. */
export function writeOpenapiV2(
  form: 'json' | 'protobuf',
  served: Served = resources,
  remote: readonly RemoteDocument[] = [],
): Generator<void, Buffer[]> {
  const all = [...documentsOf(served).values()].flat();
  return writeDocument(`v2-${form}`, API_VERSION, all, namesOf(all), remote);
}

/**
 * Groups the resources by OpenAPI document. Resources whose kind has no definition in the schema table are
 * left out.
 */
const documentsOf = oncePer((served: Served) => {
  const defined = served.filter(({ schema }) => hasDefinition(schema));
  return Map.groupBy(defined, pathOf);
});

function servedUnder(path: string, served: Served): Served {
  return documentsOf(served).get(path) ?? [];
}

/** Returns the path of a group version, such as `api/v1` or `apis/apps/v1`. */
function pathOf({ group, apiVersion }: { readonly group: string; readonly apiVersion: string }): string {
  return group === '' ? `api/${apiVersion}` : `apis/${apiVersion}`;
}

/** Returns the names of the schema definitions that the resources' operations reference. */
function namesOf(served: Served): Set<string> {
  const names = served.flatMap(({ schema, subresources }) => [
    schema,
    `${schema}List`,
    ...subresources.flatMap((s) => s.schema ?? []),
  ]);
  return new Set(['APIResourceList', 'DeleteOptions', 'Status', ...names].filter(hasDefinition));
}
