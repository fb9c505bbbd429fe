/**
 * Checks that each invariant has one id and one definition.
 *
 * A definition is a line in a comment's "Invariants" block, or a README's list item or table row that begins
 * with the id. An invariant that has neither is defined by a sentence in a comment that begins with the id
 * and a colon. Every other mention is a reference.
 */
import type { SourceFile } from './source-files.ts';

/** Names such as UTF-8 look like ids. */
const ID = String.raw`(?<![\w-])(?!(?:UTF|SHA|CRC|HTTP|RFC|ISO|AES|ED)-)[A-Z]{2,}(?:-[A-Z]+)?-\d+(?![\w-])`;

const IN_BLOCK = new RegExp(String.raw`^ *(?:\*|//|#) {2,}${ID} +\S`, 'gm');
const IN_README = new RegExp(String.raw`^[-|] (?:\`?${ID}\`?(?:, )?)+`, 'gm');
const IN_SENTENCE = new RegExp(String.raw`${ID}:(?<=^\s*(?:/?\*|//|#).*)`, 'gm');
const IN_TITLE = new RegExp(String.raw`\b(?:test|longTest|suite)\(\s*['"\`](?:${ID} )+`, 'g');

export const idsIn = (text: string): string[] => [...new Set(text.match(new RegExp(ID, 'g')))];

/** Returns the ids that have no definition or several, or that two READMEs list. */
export function ambiguousInvariants(code: readonly SourceFile[], readmes: readonly SourceFile[]): string[] {
  const sources = code.filter(({ path }) => !path.endsWith('.test.ts'));
  const explicit = [...find(sources, IN_BLOCK), ...find(readmes, IN_README)];
  const sentences = find(sources, IN_SENTENCE);
  const listed = readmes.flatMap(({ path, text }) => idsIn(text).map((id) => ({ id, path })));
  const used = [...explicit, ...sentences, ...listed, ...find(code, IN_TITLE)];

  return [...new Set(used.map(({ id }) => id))].flatMap((id) => {
    const pathsIn = (found: readonly Mention[]) =>
      found.filter((each) => each.id === id).map(({ path }) => path);
    const definitions = pathsIn(explicit).length > 0 ? pathsIn(explicit) : pathsIn(sentences);
    const owners = pathsIn(listed);

    if (definitions.length === 0) return [`${id} has no definition, but is used in ${pathsIn(used)[0]}`];
    if (definitions.length > 1) return [`${id} is defined in ${definitions.join(' and ')}`];
    return owners.length > 1 ? [`${id} is listed in ${owners.join(' and ')}`] : [];
  });
}

interface Mention {
  readonly id: string;
  readonly path: string;
}

function find(files: readonly SourceFile[], pattern: RegExp): Mention[] {
  return files.flatMap(({ path, text }) =>
    (text.match(pattern) ?? []).flatMap((found) => idsIn(found).map((id) => ({ id, path }))),
  );
}
