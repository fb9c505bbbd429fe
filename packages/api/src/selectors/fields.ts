/**
 * Field selectors: `status.phase!=Running,spec.nodeName=node-1`. Each resource only supports some fields. The
 * syntax is that of `k8s.io/apimachinery/pkg/fields`: parts are separated by commas, and `\` escapes `,`, `=`
 * and `\`.
 */
import { errors } from '../errors.ts';

export interface FieldRequirement {
  readonly field: string;
  readonly operator: '=' | '!=';
  readonly value: string;
}

export type Fields = Readonly<Record<string, string>>;

export class FieldMatcher {
  readonly requirements: readonly FieldRequirement[];

  constructor(requirements: readonly FieldRequirement[]) {
    this.requirements = requirements;
  }

  get isEmpty(): boolean {
    return this.requirements.length === 0;
  }

  matches(fields: Fields): boolean {
    return this.requirements.every(({ field, operator, value }) => {
      return (operator === '=') === ((fields[field] ?? '') === value);
    });
  }

  /**
   * Returns the value that the selector requires the field to equal, if any. With it, a store can use an
   * index or read a single key.
   */
  exact(field: string): string | undefined {
    return this.requirements.find((r) => r.field === field && r.operator === '=')?.value;
  }

  toString(): string {
    return this.requirements
      .map((r) => `${r.field}${r.operator}${r.value.replaceAll(/[\\,=]/g, '\\$&')}`)
      .join(',');
  }
}

/** Parses a field selector. Throws an ApiError with status 400 if it is malformed. */
export function parseFieldSelector(text: string): FieldMatcher {
  const requirements: FieldRequirement[] = [];
  for (const term of splitTerms(text)) {
    if (term !== '') requirements.push(parseTerm(term, text));
  }
  return new FieldMatcher(requirements);
}

function splitTerms(text: string): string[] {
  return text.match(/(?:\\.|[^,\\])+/gs) ?? [];
}

function parseTerm(term: string, whole: string): FieldRequirement {
  const match = /^((?:\\.|[^=!\\])+)(==|=|!=)((?:\\.|[^\\])*)$/s.exec(term);
  const [, field = '', operator = '', raw = ''] = match ?? [];
  if (match === null) {
    throw errors.badRequest(`invalid selector: '${whole}'; can't understand '${term}'`);
  }
  return { field, operator: operator === '!=' ? '!=' : '=', value: unescape(raw) };
}

function unescape(raw: string): string {
  return raw.replaceAll(/\\([\\,=])|\\|=/gs, (sequence, escaped: string | undefined) => {
    if (escaped !== undefined) return escaped;
    throw errors.badRequest(`invalid field selector: unescaped or invalid character in value: ${sequence}`);
  });
}

/**
 * Throws if the selector uses a field that the resource does not support. `published` holds the supported
 * field names.
 */
export function checkFieldsSupported(matcher: FieldMatcher, published: ReadonlySet<string>): void {
  const unknown = matcher.requirements.find(({ field }) => !published.has(field))?.field;
  if (unknown === undefined) return;
  // As in upstream, if the kind only supports `metadata.name` and `metadata.namespace`, the message lists
  // those two fields.
  const names = [...published].sort().map((name) => JSON.stringify(name));
  throw errors.badRequest(
    names.length === 2
      ? `${JSON.stringify(unknown)} is not a known field selector: only ${names.join(', ')}`
      : `field label not supported: ${unknown}`,
  );
}
