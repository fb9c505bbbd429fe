/**
 * Reads user-written YAML. Every scalar except null is kept as a string, so `1.10` does not become 1.1. This
 * also ensures that a file that is written back has the same meaning in every YAML version.
 */
import { errorMessage, UsageError } from '@kubelab/component-base';
import { withLineFeeds } from '@kubelab/component-base/text';
import { Composer, CST, type Document, isScalar, Lexer, LineCounter, Parser, visit } from 'yaml';

/**
 * Limits on nesting, tokens and aliases. A small file with too many of these can cost the parser a lot of
 * time and memory.
 */
const NESTING_MAX = 100;
const TOKENS_MAX = 200_000;
const ALIASES_MAX = 1000;

/**
 * Parses the documents in a file. Throws a usage error that names the file. Like kubectl, it accepts
 * duplicate keys.
 */
export function yamlDocuments(text: string, file: string): Document.Parsed[] {
  const lines = new LineCounter();
  const composer = new Composer({
    schema: 'failsafe',
    customTags: ['null'],
    merge: true,
    uniqueKeys: false,
    logLevel: 'silent',
  });
  const documents = [...composer.compose(tokensOf(withLineFeeds(text), file, lines), true, text.length)];
  const [error] = documents.flatMap(({ errors }) => errors);
  if (error === undefined) return documents;
  const { line, col } = lines.linePos(error.pos[0]);
  throw new UsageError(`${file}: ${error.message} at line ${line}, column ${col}`);
}

/** Parses YAML and returns the values of the non-empty documents. Throws on duplicate keys. */
export function yamlValues(text: string, file: string): unknown[] {
  return yamlDocuments(text, file)
    .map((document) => {
      requireSingleKeys(document, file);
      return contentOf(document, file);
    })
    .filter((value) => value !== null);
}

/**
 * Parses YAML that contains a single document and returns its value. A leading or trailing `---` is accepted.
 */
export function yamlValue(text: string, file: string): unknown {
  const values = yamlValues(text, file);
  if (values.length > 1) throw new UsageError(`${file} contains ${values.length} documents; expected one`);
  return values[0] ?? {};
}

/** Throws a usage error if an alias is undefined, or if expanding the aliases would make the value huge. */
export function contentOf(document: Document, file: string): unknown {
  try {
    return document.toJS() as unknown;
  } catch (error) {
    throw new UsageError(`${file}: ${errorMessage(error)}`);
  }
}

function* tokensOf(text: string, file: string, lines: LineCounter): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  let [count, aliasCount] = [0, 0];
  for (const lexeme of new Lexer().lex(text)) {
    for (const token of parser.next(lexeme)) {
      yield token;
      // Stop at the first error. Later ones are never shown, and would only use memory.
      if (token.type === 'error') return;
    }
    if (CST.tokenType(lexeme) === 'alias' && ++aliasCount > ALIASES_MAX)
      throw new UsageError(`${file} has more than ${ALIASES_MAX} aliases`);
    if (parser.stack.length > NESTING_MAX)
      throw new UsageError(`${file} is nested deeper than ${NESTING_MAX} levels`);
    if (++count > TOKENS_MAX) throw new UsageError(`${file} has more than ${TOKENS_MAX} tokens`);
  }
  yield* parser.end();
}

function requireSingleKeys(document: Document, file: string): void {
  visit(document, {
    Map(_, { items }) {
      const seen = new Set<unknown>();
      for (const { key } of items) {
        if (!isScalar(key)) continue;
        if (seen.has(key.value)) throw new UsageError(`${file}: duplicate key "${String(key.value)}"`);
        seen.add(key.value);
      }
    },
  });
}
