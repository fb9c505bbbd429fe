/**
 * Reads upstream's API descriptions from the doc comments of npm packages, so that the repository contains no
 * copy of them. Bundles replace this module with its results: see `scripts/package/descriptions.ts`.
 *
 * `kubernetes-models` has the exact texts of the API versions that are enabled by default. The others come
 * from `@kubernetes/client-node`, which omits line breaks and the texts of fields that hold an object.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { findPackageJSON } from 'node:module';
import { dirname, join } from 'node:path';
import { expecting, ifMissing } from '@kubelab/component-base/errors';
import { definitionIds } from './schemas.ts';

/** Descriptions by `Type` or `Type.field`. */
export type Texts = Readonly<Record<string, string>>;

const MACHINERY = 'io.k8s.apimachinery.pkg.';

/** Returns the descriptions of the types in one of upstream's Go packages, such as `io.k8s.api.apps.v1`. */
export function upstreamTexts(goPackage: string): Texts {
  const prefix = `${goPackage}.`;
  const folder = modelsFolder(goPackage);
  const ids = definitionIds().filter((id) => id.startsWith(prefix));
  return Object.fromEntries(
    ids.flatMap((id) => {
      const type = id.slice(prefix.length);
      return Object.entries(commentsIn(type, readIfThere(join(folder, `${type}.d.ts`)) ?? clientSource(id)));
    }),
  );
}

function modelsFolder(goPackage: string): string {
  if (goPackage.startsWith(MACHINERY))
    return join(rootOf('@kubernetes-models/apimachinery'), ...goPackage.slice(MACHINERY.length).split('.'));
  const root = rootOf('kubernetes-models');
  const [group = '', version = ''] = goPackage.split('.').slice(-2);
  if (group === 'core') return join(root, version);
  return join(root, readdirSync(root).find((name) => name.startsWith(`${group}.`)) ?? group, version);
}

/** Returns the client's declaration of a type, or '' if it has none. */
export function clientSource(id: string): string {
  const [version = '', type = ''] = id.split('.').slice(-2);
  try {
    const file = `dist/gen/models/V${version.slice(1)}${type}.d.ts`;
    return readFileSync(join(rootOf('@kubernetes/client-node'), file), 'utf8');
  } catch (error) {
    // The client is only a development dependency, because of its size.
    return expecting('ENOENT', 'ERR_MODULE_NOT_FOUND')(error) ?? '';
  }
}

function rootOf(name: string): string {
  const manifest = findPackageJSON(name, import.meta.url);
  if (manifest === undefined) throw new Error(`${name} has no package.json`);
  return dirname(manifest);
}

function readIfThere(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    return ifMissing(error);
  }
}

/** Matches a doc comment before the file's type, or before one of that type's own fields. */
const COMMENTED = /\/\*\*\n((?: *\*(?!\/).*\n)+) *\*\/\n(?:export | {4}["']_?([^"']+)["'])/g;

// Each package has its own way to keep a text from opening or closing a comment.
const MODELS_ESCAPE = /\\(\*|(?<=\*\\)\/)/g;
const CLIENT_ESCAPE = /\\(['"\\])|(?<=\*)_(?=\/)|(?<=\/)_(?=\*)/g;

/** Returns the doc comments of a file that declares one type. */
export function commentsIn(type: string, source: string): Texts {
  const escaped = source.includes('OpenAPI Generator') ? CLIENT_ESCAPE : MODELS_ESCAPE;
  const comments = [...source.matchAll(COMMENTED)].map(([, comment = '', field]): [string, string] => [
    field === undefined ? type : `${type}.${field}`,
    comment
      .replaceAll(/^ *\* ?/gm, '')
      .replace(/(\n@deprecated)?\n$/, '')
      .replaceAll(escaped, '$1'),
  ]);
  // A client file starts with a banner, which is no description.
  return Object.fromEntries(comments.filter(([, text]) => !text.includes('OpenAPI Generator')));
}
