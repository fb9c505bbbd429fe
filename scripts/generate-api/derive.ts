/** Derives kubelab's tables from upstream's files. */
import { type DeprecationTable, deprecationTable } from './deprecations.ts';
import { type EnumTable, enumTable } from './enums.ts';
import { type GateTable, gateTable } from './feature-gates.ts';
import { readGoTypes } from './go-types.ts';
import { shortNames } from './names.ts';
import { readProtoFiles } from './proto-files.ts';
import { type ProtobufTable, protobufTable } from './protobuf.ts';
import { type Resource, readResources } from './resources.ts';
import { type DefinitionRow, schemaTable } from './schema.ts';
import { EXTRA_ROOTS } from './served.ts';
import type { Sources } from './sources.ts';
import { kindName, reachable, type Swagger } from './swagger.ts';

/** Everything that kubelab derives from one release of Kubernetes. */
export interface Tables {
  readonly minor: number;
  readonly resources: readonly Resource[];
  readonly schema: Readonly<Record<string, DefinitionRow>>;
  readonly enums: EnumTable;
  readonly protobuf: ProtobufTable;
  readonly deprecations: DeprecationTable;
  readonly gates: GateTable;
}

export function deriveTables(sources: Sources): Tables {
  // 1. Read the version, the OpenAPI specification and the Go types.
  const minor = minorOf(sources);
  const swagger = JSON.parse(sources('openapi')[0].text) as Swagger;
  const go = readGoTypes(sources('types'));

  // 2. Determine which resources kubelab serves, and which definitions they need.
  const resources = readResources(swagger, sources('discovery'));
  const idOf = definitionsByKind(swagger);
  const kinds = new Map(resources.map((resource) => [mustHave(idOf, resource), resource]));
  const bodyIds = resources.flatMap((r) => [
    idOf.get(`${kindName(r)}List`),
    ...r.subresources.map((s) => idOf.get(kindName(s))),
  ]);
  const roots = [...kinds.keys(), ...bodyIds.filter((id) => id !== undefined), ...EXTRA_ROOTS];
  const names = shortNames(reachable(swagger, roots), new Set(kinds.keys()));

  // 3. Record the short name of each resource's schema definition in the resource table.
  for (const [kindId, resource] of kinds) {
    resource.schema = names.get(kindId) ?? '';
    for (const subresource of resource.subresources) {
      const id = idOf.get(kindName(subresource));
      if (id !== undefined) subresource.schema = names.get(id) ?? '';
    }
  }

  return {
    minor,
    resources,
    schema: schemaTable(swagger, go, names),
    enums: enumTable(go, names.keys()),
    protobuf: protobufTable(readProtoFiles(sources('protobuf')), swagger, go, names),
    deprecations: deprecationTable(sources, kinds, minor),
    gates: gateTable(sources, minor),
  };
}

function minorOf(sources: Sources): number {
  const [{ path, text }] = sources('version');
  const minor = /\bDefaultKubeBinaryVersion = "1\.(\d+)"/.exec(text)?.[1];
  if (minor === undefined) throw new Error(`cannot read the version in ${path}`);
  return Number(minor);
}

function definitionsByKind(swagger: Swagger): Map<string, string> {
  const ids = new Map<string, string>();
  for (const [id, definition] of Object.entries(swagger.definitions)) {
    const gvks = definition['x-kubernetes-group-version-kind'] ?? [];
    for (const gvk of gvks) if (gvks.length === 1) ids.set(kindName(gvk), id);
  }
  return ids;
}

function mustHave(ids: ReadonlyMap<string, string>, resource: Resource): string {
  const id = ids.get(kindName(resource));
  if (id === undefined) throw new Error(`${kindName(resource)} has no definition`);
  return id;
}
