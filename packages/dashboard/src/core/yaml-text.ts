/** Reads and writes YAML as the API server does, and keeps the positions that an editor needs. */
import { kubernetesTags } from '@kubelab/api/yaml-tags';
import { type Document, parseAllDocuments, stringify, visit } from 'yaml';

/** An error in a text. Lines start at 1. */
export interface TextProblem {
  readonly line: number | undefined;
  readonly text: string;
}

const OPTIONS = { version: '1.1', customTags: kubernetesTags } as const;

/** Parses YAML 1.1, but dates stay text, `10:30` is not a number, and large integers keep every digit. */
export function readDocuments(text: string): Document[] {
  const options = { ...OPTIONS, intAsBigInt: true, prettyErrors: false, logLevel: 'silent' } as const;
  const documents = [...parseAllDocuments(text, options)];

  for (const document of documents)
    visit(document, {
      Scalar(_, node) {
        if (typeof node.value === 'bigint' && Number.isSafeInteger(Number(node.value)))
          node.value = Number(node.value);
      },
    });
  return documents;
}

export function toYaml(value: unknown): string {
  return stringify(value, { ...OPTIONS, indentSeq: false, lineWidth: 0, aliasDuplicateObjects: false });
}

/** Returns the first syntax error of each document. Later errors are usually consequences of the first. */
export function syntaxProblems(text: string): TextProblem[] {
  return readDocuments(text).flatMap((document) => {
    const found: { offset: number; message: string }[] = document.errors.map(({ pos, message }) => ({
      offset: pos[0],
      message,
    }));

    visit(document, {
      // The parser reports an open quote where it gives up, which can be many lines later.
      Scalar(_, { type, range }) {
        const [start = 0, end = 0] = range ?? [];
        const isQuoted = type === 'QUOTE_DOUBLE' || type === 'QUOTE_SINGLE';
        const isAtError = found.some(({ offset }) => offset >= start && offset <= end);
        if (isQuoted && isAtError && (text[end - 1] !== text[start] || /\n/.test(text.slice(start, end))))
          found.push({ offset: start, message: `Missing closing quote (${text[start]})` });
      },
      Alias(_, alias) {
        if (alias.resolve(document) === undefined)
          found.push({ offset: alias.range?.[0] ?? 0, message: `Unknown alias *${alias.source}` });
      },
    });

    const [first] = found.toSorted((a, b) => a.offset - b.offset);
    return first ? { line: lineAt(text, first.offset), text: `Invalid YAML: ${first.message}` } : [];
  });
}

export function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split('\n').length;
}
