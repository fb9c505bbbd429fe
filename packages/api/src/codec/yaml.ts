/**
 * Parses YAML. Like Kubernetes, it follows YAML 1.1 (`yes` is true, `0644` is octal), but reads dates and
 * base-60 numbers as strings.
 */
import { createRequire } from 'node:module';
import { errorMessage, must } from '@kubelab/component-base';
import { withLineFeeds } from '@kubelab/component-base/text';
import type * as Yaml from 'yaml';
import { DecodeError } from '../schema/decode-error.ts';
import { NESTING_MAX, type Parsed } from './json.ts';
import { exactYamlInteger } from './large-integers.ts';
import { kubernetesTags } from './yaml-tags.ts';

/** Protects against documents that become huge when their aliases are expanded. */
const ALIASES_MAX = 100;

/** Shared by the whole process, because it only caches a loaded module. */
let library: typeof Yaml | undefined;

/** Returns the `yaml` library. It is loaded on first use, because most servers never receive a YAML body. */
export function yaml(): typeof Yaml {
  library ??= createRequire(import.meta.url)('yaml') as typeof Yaml;
  return library;
}

/** Parses the first document, as the API server does with a body. Throws DecodeError if it is invalid. */
export function parseYaml(text: string): Parsed {
  const [first] = parseYamlDocuments(text);
  return must(first, 'the YAML composer always returns a document');
}

export function* parseYamlDocuments(text: string): Generator<Parsed> {
  const { Composer, LineCounter } = yaml();
  const lines = new LineCounter();
  // The library's own check for duplicate keys takes quadratic time, so it is turned off.
  const options = {
    version: '1.1',
    customTags: kubernetesTags,
    logLevel: 'silent',
    uniqueKeys: false,
    intAsBigInt: true,
  } as const;
  const tokens = tokensOf(withLineFeeds(text), lines);
  for (const document of new Composer(options).compose(tokens, true, text.length))
    yield valueOf(document, lines);
}

function valueOf(document: Yaml.Document, lines: Yaml.LineCounter): Parsed {
  const [error] = document.errors;
  if (error !== undefined) {
    const { line, col } = lines.linePos(error.pos[0]);
    throw yamlError(new Error(`${error.message} at line ${line}, column ${col}:`));
  }
  yaml().visit(document, {
    Scalar(_, node) {
      if (typeof node.value === 'bigint') node.value = exactYamlInteger(node.value);
    },
  });
  const duplicates = duplicateKeys(document, lines);
  try {
    return { value: document.toJS({ maxAliasCount: ALIASES_MAX }) as unknown, duplicates };
  } catch (error) {
    throw yamlError(error);
  }
}

/**
 * Yields the syntax tree's tokens, and throws if they are nested too deeply. The depth is checked this early
 * because the library takes minutes to parse a large body of opening brackets.
 */
function* tokensOf(text: string, lines: Yaml.LineCounter): Generator<Yaml.CST.Token> {
  const { Lexer, Parser } = yaml();
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  for (const lexeme of new Lexer().lex(text)) {
    yield* parser.next(lexeme);
    if (parser.stack.length > NESTING_MAX)
      throw new DecodeError(`error converting YAML to JSON: yaml: exceeded max depth of ${NESTING_MAX}`);
  }
  yield* parser.end();
}

function duplicateKeys(document: Yaml.Document, lines: Yaml.LineCounter): string[] {
  const { isScalar, visit } = yaml();
  const found: string[] = [];
  visit(document, {
    Map(_, { items }) {
      const seen = new Set<unknown>();
      for (const { key } of items) {
        if (!isScalar(key)) continue;
        if (seen.has(key.value)) {
          const { line } = lines.linePos(key.range?.[0] ?? 0);
          found.push(`line ${line}: key ${JSON.stringify(key.value)} already set in map`);
        }
        seen.add(key.value);
      }
    },
  });
  return found;
}

function yamlError(error: unknown): DecodeError {
  const message = errorMessage(error);
  return new DecodeError(`error converting YAML to JSON: yaml: ${message.split('\n')[0] ?? ''}`);
}
