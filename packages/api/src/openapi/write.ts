/**
 * Serializes OpenAPI documents in chunks, one per resource and one per definition. Each chunk is cached while
 * its resource or definition is served, so only changed chunks are re-encoded.
 *
 * The serializer is a generator. It yields after encoding each new chunk, so that the process can serve other
 * requests. If all chunks are cached, it never yields.
 */
import type { Definition } from '../schema/index.ts';
import type { ServedResource } from '../scheme.ts';
import { readDescriptions } from './descriptions.ts';
import { pathsFor } from './paths.ts';
import { type RemoteDocument, withoutConflicts } from './remote.ts';
import { type Json, reachableFrom, scalarSchemas, schemaOf } from './schemas.ts';
import { pathsInV2, schemaInV2 } from './v2.ts';
import { SHARED_PARAMETERS } from './v2-parameters.ts';
import { joinDocumentV2, pathPieces, schemaPiece } from './v2-protobuf.ts';

/**
 * An output format for OpenAPI documents. It defines how paths and schemas are encoded, and how they are
 * joined into one document.
 */
interface Form {
  readonly pathsOf: (paths: Json) => Buffer;
  readonly schemaOf: (id: string, schema: Json) => Buffer;
  /** Encodes the paths of aggregated API servers. Only set for document formats that include those paths. */
  readonly remotePathsOf?: (paths: RemoteDocument['paths']) => Buffer;
  readonly remoteSchemaOf?: (id: string, schema: Json) => Buffer;
  readonly join: (version: string, paths: readonly Buffer[], schemas: readonly Buffer[]) => Buffer[];
}

const V3_JSON: Form = {
  pathsOf: members,
  schemaOf: (id, schema) => members({ [id]: schema }),
  join: (version, paths, schemas) => [
    Buffer.from(`{"openapi":"3.0.0",${infoOf(version)},"paths":{`),
    ...separated(paths),
    Buffer.from('},"components":{"schemas":{'),
    ...separated(schemas),
    Buffer.from('}}}'),
  ],
};

const V2_JSON: Form = {
  pathsOf: (paths) => members(pathsInV2(paths)),
  schemaOf: (id, schema) => members({ [id]: schemaInV2(id, schema) }),
  remotePathsOf: members,
  remoteSchemaOf: (id, schema) => members({ [id]: schema }),
  join: (version, paths, schemas) => [
    Buffer.from(`{"swagger":"2.0",${infoOf(version)},"paths":{`),
    ...separated(paths),
    Buffer.from('},"definitions":{'),
    ...separated(schemas),
    Buffer.from(`},"parameters":${JSON.stringify(SHARED_PARAMETERS)}}`),
  ],
};

const V2_PROTOBUF: Form = {
  pathsOf: (paths) => pathPieces(pathsInV2(paths)),
  schemaOf: (id, schema) => schemaPiece(id, schemaInV2(id, schema)),
  remotePathsOf: pathPieces,
  remoteSchemaOf: schemaPiece,
  join: joinDocumentV2,
};

const FORMS = { 'v3-json': V3_JSON, 'v2-json': V2_JSON, 'v2-protobuf': V2_PROTOBUF };
export type FormName = keyof typeof FORMS;

interface Kept {
  readonly paths: WeakMap<ServedResource, Buffer>;
  readonly schemas: WeakMap<Definition, Buffer>;
}
const kept: Readonly<Record<FormName, Kept>> = {
  'v3-json': { paths: new WeakMap(), schemas: new WeakMap() },
  'v2-json': { paths: new WeakMap(), schemas: new WeakMap() },
  'v2-protobuf': { paths: new WeakMap(), schemas: new WeakMap() },
};

/**
 * Writes the OpenAPI document for the `served` resources, with all definitions that are reachable from
 * `names`. If definitions change while the generator is paused, the caller must start over, because a
 * definition may have been removed.
 */
export function* writeDocument(
  form: FormName,
  version: string,
  served: readonly ServedResource[],
  names: Iterable<string>,
  remote: readonly RemoteDocument[] = [],
): Generator<void, Buffer[]> {
  const { pathsOf, schemaOf: pieceOf, join, remotePathsOf, remoteSchemaOf }: Form = FORMS[form];
  const known = kept[form];
  const descriptions = readDescriptions();
  const paths: Buffer[] = [];
  for (const resource of served) {
    let piece = known.paths.get(resource);
    if (piece === undefined) {
      known.paths.set(resource, (piece = pathsOf(pathsFor([resource]))));
      yield;
    }
    paths.push(piece);
  }
  const schemas = new Map<string, Buffer>();
  const inV2 = new Map<string, () => Json>();
  const definitions = [...reachableFrom(names)];
  for (const definition of definitions) {
    let piece = known.schemas.get(definition);
    if (piece === undefined) {
      known.schemas.set(definition, (piece = pieceOf(definition.id, schemaOf(definition, descriptions))));
      yield;
    }
    schemas.set(definition.id, piece);
    if (remote.length > 0)
      inV2.set(definition.id, () => schemaInV2(definition.id, schemaOf(definition, descriptions)));
  }
  for (const [id, schema] of Object.entries(scalarSchemas(definitions, descriptions))) {
    schemas.set(id, pieceOf(id, schema as Json));
    inV2.set(id, () => schemaInV2(id, schema as Json));
  }
  for (const document of remote) {
    const own = withoutConflicts(document, (id) => inV2.get(id)?.());
    if (remotePathsOf === undefined || remoteSchemaOf === undefined || isEmpty(own.paths)) continue;
    paths.push(remotePathsOf(own.paths));
    for (const [id, schema] of Object.entries(own.definitions)) {
      schemas.set(id, remoteSchemaOf(id, schema as Json));
      inV2.set(id, () => schema as Json);
    }
    yield;
  }
  const sorted = [...schemas].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return join(
    version,
    paths,
    sorted.map(([, piece]) => piece),
  );
}

const isEmpty = (object: object): boolean => Object.keys(object).length === 0;

function infoOf(version: string): string {
  return `"info":${JSON.stringify({ title: 'Kubernetes', version })}`;
}

/** Serializes an object as JSON without the enclosing braces. */
function members(object: object): Buffer {
  return Buffer.from(JSON.stringify(object).slice(1, -1));
}

const COMMA = Buffer.from(',');

function separated(pieces: readonly Buffer[]): Buffer[] {
  return pieces.flatMap((piece, i) => (i === 0 ? [piece] : [COMMA, piece]));
}
