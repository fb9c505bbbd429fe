/** Reads the generator's inputs from a checkout or a source archive of the Kubernetes repository. */
import { createReadStream, existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { extract } from 'tar-stream';

const STAGING = 'staging/src/k8s.io/';
const API_REPOSITORIES = `${STAGING}{api,apimachinery,apiextensions-api,kube-aggregator}`;

/**
 * The path of each input in the repository. `*` matches part of a name, `**` any folders, and `{a,b}` either
 * word.
 */
export const INPUTS = {
  version: `${STAGING}component-base/version/base.go`,
  openapi: 'api/openapi-spec/swagger.json',
  discovery: 'api/discovery/{api,apis__*}__v*.json',
  types: `${API_REPOSITORIES}/**/v*/{types*,group_version,watch}.go`,
  protobuf: `${API_REPOSITORIES}/**/generated.proto`,
  lifecycles: `${API_REPOSITORIES}/**/{zz_generated.prerelease-lifecycle,lifecycle}.go`,
  gates: 'test/compatibility_lifecycle/reference/versioned_feature_list.yaml',
  clientGates: `${STAGING}client-go/features/known_features.go`,
} as const;

export interface SourceFile {
  readonly path: string;
  readonly text: string;
}

/** Returns the files of an input, sorted by path. Throws if there are none. */
export type Sources = (input: keyof typeof INPUTS) => readonly [SourceFile, ...SourceFile[]];

/** OpenAPI names the types in the repository `apiextensions-api` after the API server that serves them. */
export const withOpenApiRepository = (name: string): string =>
  name.replace(/\bapiextensions[-_]api\b/, '$&server');

/**
 * Converts a file such as `staging/src/k8s.io/api/core/v1/types.go` to its package's name in OpenAPI,
 * `io.k8s.api.core.v1`.
 */
export function packageOf(file: SourceFile): string {
  const folder = path.posix.dirname(file.path).slice(STAGING.length);
  return `io.k8s.${withOpenApiRepository(folder).replaceAll('/', '.')}`;
}

/** `path.matchesGlob` would compile the pattern again for each of the repository's 25,000 files. */
function globToRegExp(glob: string): RegExp {
  const parts: Readonly<Record<string, string>> = {
    '**/': '(?:.*/)?',
    '*': '[^/]*',
    '{': '(?:',
    ',': '|',
    '}': ')',
    '.': '\\.',
  };
  return new RegExp(`^${glob.replaceAll(/\*\*\/|[*{,}.]/g, (part) => parts[part] ?? part)}$`);
}

const PATTERNS = Object.values(INPUTS).map(globToRegExp);
const isInput = (name: string): boolean => PATTERNS.some((pattern) => pattern.test(name));

export async function readSources(location: string): Promise<Sources> {
  const files = statSync(location).isDirectory() ? readFolder(location) : await readArchive(location);
  files.sort((a, b) => (a.path < b.path ? -1 : 1));
  return (input) => {
    const pattern = globToRegExp(INPUTS[input]);
    const [first, ...others] = files.filter((file) => pattern.test(file.path));
    if (first === undefined) throw new Error(`${location} has no ${INPUTS[input]}`);
    return [first, ...others];
  };
}

function readFolder(root: string): SourceFile[] {
  return [...new Set(Object.values(INPUTS).map((glob) => glob.slice(0, glob.indexOf('/'))))]
    .filter((top) => existsSync(path.join(root, top)))
    .flatMap((top) =>
      readdirSync(path.join(root, top), { recursive: true, encoding: 'utf8' }).map(
        (name) => `${top}/${name}`,
      ),
    )
    .filter(isInput)
    .map((name) => ({ path: name, text: readFileSync(path.join(root, name), 'utf8') }));
}

async function readArchive(archive: string): Promise<SourceFile[]> {
  const files: SourceFile[] = [];
  const entries = extract();
  const collect = async (): Promise<void> => {
    for await (const entry of entries) {
      // GitHub's archives have one top-level folder, such as `kubernetes-1.30.0/`.
      const name = [entry.header.name, entry.header.name.replace(/^[^/]*\//, '')].find(isInput);
      if (name === undefined) entry.resume();
      else files.push({ path: name, text: await text(entry) });
    }
  };
  try {
    await Promise.all([pipeline(createReadStream(archive), createGunzip(), entries), collect()]);
  } catch (cause) {
    throw new Error(`${archive} is neither a folder nor a complete .tar.gz archive`, { cause });
  }
  return files;
}
