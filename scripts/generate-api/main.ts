/**
 * Generates `packages/api/src/generated` from the published Kubernetes OpenAPI spec. The output is committed, but
 * the spec is not.
 *
 *   node scripts/generate-api/main.ts <folder with swagger-v1.35.json> <folder with upstream's API types>
 *
 * The second folder holds the repositories api, apimachinery, apiextensions-apiserver and kube-aggregator, as `staging/src/k8s.io` does in
 * the Kubernetes repository. Their `generated.proto` files and Go types are read.
 */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { enumTable } from './enums.ts';
import { readGoTypes } from './go-types.ts';
import { shortNames } from './names.ts';
import { readProtoFiles } from './proto-files.ts';
import { protobufTable } from './protobuf.ts';
import { type Resource, readResources } from './resources.ts';
import { schemaTable } from './schema.ts';
import { EXTRA_ROOTS } from './served.ts';
import { type GroupVersionKind, reachable, type Swagger } from './swagger.ts';
import { kindsSource, typesSource } from './types.ts';

const ROOT = path.resolve(import.meta.dirname, '../..');
const OUTPUT = path.join(ROOT, 'packages/api/src/generated');

async function main(argv: readonly string[]): Promise<void> {
  // 1. Read the published OpenAPI specification and Go types.
  const folder = argv[0] ?? process.env['KUBELAB_API_DATA'] ?? path.join(ROOT, '../shared/data');
  const swagger = JSON.parse(await readFile(path.join(folder, 'swagger-v1.35.json'), 'utf8')) as Swagger;
  const typesFolder = argv[1] ?? process.env['KUBELAB_API_PROTO'];
  if (typesFolder === undefined)
    throw new Error("the second argument must be the folder with upstream's API types");
  const go = await readGoTypes(typesFolder);

  // 2. Determine which resources kubelab serves, and which definitions they need.
  const resources = readResources(swagger);
  const idOf = definitionsByKind(swagger);
  const kindIds = resources.map((r) => mustHave(idOf, r));
  const bodyIds = resources.flatMap((r) => [
    idOf.get(gvkKey({ ...r, kind: `${r.kind}List` })),
    ...r.subresources.map((s) => idOf.get(gvkKey(s))),
  ]);
  const roots = [...kindIds, ...bodyIds.filter((id) => id !== undefined), ...EXTRA_ROOTS];
  const names = shortNames(reachable(swagger, roots), new Set(kindIds));

  // 3. Record the short name of each resource's schema definition in the resource table.
  for (const resource of resources) {
    resource.schema = names.get(mustHave(idOf, resource)) ?? '';
    for (const subresource of resource.subresources) {
      const id = idOf.get(gvkKey(subresource));
      if (id !== undefined) subresource.schema = names.get(id) ?? '';
    }
  }

  // 4. Write the output files.
  const table = schemaTable(swagger, go, names);
  await mkdir(OUTPUT, { recursive: true });
  await write('schema.json', jsonLines(table));
  await write('resources.json', jsonLines(resources));
  await write('protobuf.json', jsonLines(protobufTable(await readProtoFiles(typesFolder), swagger, names)));
  await write('enums.json', jsonLines(enumTable(go, names.keys())));
  await write('types.ts', typesSource(table, new Set([...resources.map((r) => r.schema), 'Scale'])));
  await write('kinds.ts', kindsSource(table, resources));
  process.stdout.write(
    `${resources.length} resources, ${names.size} definitions → ${path.relative(ROOT, OUTPUT)}\n`,
  );
}

async function write(name: string, text: string): Promise<void> {
  await writeFile(path.join(OUTPUT, name), text);
}

function definitionsByKind(swagger: Swagger): Map<string, string> {
  const ids = new Map<string, string>();
  for (const [id, definition] of Object.entries(swagger.definitions)) {
    const gvks = definition['x-kubernetes-group-version-kind'] ?? [];
    for (const gvk of gvks) if (gvks.length === 1) ids.set(gvkKey(gvk), id);
  }
  return ids;
}

function gvkKey({ group, version, kind }: GroupVersionKind): string {
  return `${group}/${version}/${kind}`;
}

function mustHave(ids: ReadonlyMap<string, string>, resource: Resource): string {
  const id = ids.get(gvkKey(resource));
  if (id === undefined) throw new Error(`${gvkKey(resource)} has no definition`);
  return id;
}

/** Formats JSON with one entry per line, which is compact and produces readable diffs. */
function jsonLines(value: Readonly<Record<string, unknown>> | readonly unknown[]): string {
  if (Array.isArray(value)) return `[\n${value.map((item) => JSON.stringify(item)).join(',\n')}\n]\n`;
  const lines = Object.entries(value).map(([key, item]) => `${JSON.stringify(key)}:${JSON.stringify(item)}`);
  return `{\n${lines.join(',\n')}\n}\n`;
}

await main(process.argv.slice(2));
