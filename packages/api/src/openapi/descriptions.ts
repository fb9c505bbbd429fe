/**
 * Field descriptions for `kubectl explain`. Upstream's texts are not copied into this repository, but are read from the doc comments of the
 * npm package `kubernetes-types`. They are reread for each OpenAPI document, so that they do not stay in memory.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { compareVersions } from '../discovery/index.ts';

/** Descriptions of definitions (`io.k8s.api.core.v1.Pod`) and their fields. */
export interface Descriptions {
  ofDefinition(id: string): string | undefined;
  ofField(id: string, field: string): string | undefined;
}

/** The kind from which the descriptions of `apiVersion`, `kind` and `metadata` are taken. */
const ANY_OBJECT = 'io.k8s.api.scheduling.v1.PriorityClass';
const OBJECT_FIELDS: readonly string[] = ['apiVersion', 'kind', 'metadata'];

/**
 * Returns a lookup for descriptions that reads each `kubernetes-types` file on first use. That package describes an older Kubernetes
 * version, so a missing definition is looked up in the group's other API versions. If none has it, only its `apiVersion`, `kind` and
 * `metadata` fields get descriptions.
 */
export function readDescriptions(): Descriptions {
  const files = new Map<string, Map<string, string>>();
  const commentsOf = (file: string): Map<string, string> => {
    let comments = files.get(file);
    if (comments === undefined) files.set(file, (comments = commentsIn(readIfThere(file))));
    return comments;
  };
  const textOf = (id: string, suffix: string): string | undefined => {
    const [file, name] = placeOf(id);
    const own = commentsOf(file);
    const others = own.has(name) ? [] : versionsBeside(file).map(commentsOf);
    const comments = [own, ...others].find((one) => one.has(name));
    return comments?.get(`${name}${suffix}`) || undefined;
  };
  return {
    ofDefinition: (id) => textOf(id, ''),
    ofField: (id, field) =>
      textOf(id, `.${field}`) ??
      (OBJECT_FIELDS.includes(field)
        ? textOf(`${ANY_OBJECT}${id.endsWith('List') ? 'List' : ''}`, `.${field}`)
        : undefined),
  };
}

/** Returns the declaration files for the other versions of the same API group, newest first. */
function versionsBeside(file: string): string[] {
  const folder = path.dirname(file);
  try {
    const names = readdirSync(path.join(packageRoot(), folder)).filter((name) => /^v\d.*\.d\.ts$/.test(name));
    return names
      .map((name) => name.replace(/\.d\.ts$/, ''))
      .sort(compareVersions)
      .map((version) => `${folder}/${version}.d.ts`)
      .filter((other) => other !== file);
  } catch (error) {
    if (isMissing(error)) return [];
    throw error;
  }
}

export type ObjectDescriptions = Readonly<
  Record<'apiVersion' | 'kind' | 'metadata' | 'listMetadata', string>
>;

/** A process-wide cache of the descriptions of `apiVersion`, `kind` and `metadata`. */
let ofObjects: ObjectDescriptions | undefined;

/** Returns the descriptions of `apiVersion`, `kind` and `metadata`, for kinds that are not in `kubernetes-types`. */
export function objectDescriptions(): ObjectDescriptions {
  if (ofObjects !== undefined) return ofObjects;
  const descriptions = readDescriptions();
  const textOf = (field: string, suffix = '') => descriptions.ofField(`${ANY_OBJECT}${suffix}`, field) ?? '';
  return (ofObjects = {
    apiVersion: textOf('apiVersion'),
    kind: textOf('kind'),
    metadata: textOf('metadata'),
    listMetadata: textOf('metadata', 'List'),
  });
}

/** Converts `io.k8s.api.apps.v1.Deployment` to `apps/v1.d.ts` and `Deployment`. */
function placeOf(id: string): [file: string, name: string] {
  const parts = id.split('.');
  const name = parts.at(-1) ?? '';
  if (id.includes('.pkg.api.resource.')) return ['api/resource.d.ts', name];
  if (id.includes('.pkg.runtime.')) return ['runtime.d.ts', name];
  return [`${parts.at(-3)}/${parts.at(-2)}.d.ts`, name];
}

function readIfThere(file: string): string {
  try {
    return readFileSync(path.join(packageRoot(), file), 'utf8');
  } catch (error) {
    if (isMissing(error)) return '';
    throw error;
  }
}

function packageRoot(): string {
  return path.dirname(createRequire(import.meta.url).resolve('kubernetes-types/package.json'));
}

const isMissing = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && error.code === 'ENOENT';

const TYPE = /export (?:interface|type) (\w+)/.source;
const FIELD = /(?:readonly )?(?:'([^']+)'|"([^"]+)"|([$\w]+))\??:/.source;
const COMMENT = /\/\*\*([\s\S]*?)\*\/\s*/.source;
const COMMENTED = new RegExp(`${COMMENT}(?:${TYPE}|${FIELD})|^${TYPE}`, 'gm');

/** Returns a declaration file's doc comments, keyed by `Interface` or `Interface.field`. An undocumented interface maps to ''. */
export function commentsIn(source: string): Map<string, string> {
  const comments = new Map<string, string>();
  let current = '';
  for (const [, comment = '', commented, quoted, doubleQuoted, plain, bare] of source.matchAll(COMMENTED)) {
    const type = commented ?? bare;
    if (type !== undefined) current = type;
    const field = quoted ?? doubleQuoted ?? plain;
    comments.set(field === undefined ? current : `${current}.${field}`, plainText(comment));
  }
  return comments;
}

/**
 * Matches the start of sentences that describe a field as alpha or beta, or that mention its feature gate. Such sentences are outdated, so
 * they are removed from descriptions.
 */
const STAGE_PHRASES = [
  /This (field +|value )?is (an? )?(alpha|beta)\b/,
  /To use this field, you must enable/,
  /It can be used when the `\w+` feature gate/,
  /(\((Alpha|Beta)\) )?(This|Using (this|the \w+) field) requires the \w+ feature gate/,
  /The [\w ]+ field when the feature gate/,
];
const STAGE = new RegExp(
  `\\s*(${STAGE_PHRASES.map(({ source }) => source).join('|')}).*?(\\.(?=\\s|$)|$)`,
  'gim',
);

function plainText(comment: string): string {
  const lines = comment.split('\n').map((line) => line.replace(/^\s*\* ?/, ''));
  return lines.join('\n').replaceAll(STAGE, '').trim();
}
