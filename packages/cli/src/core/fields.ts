import { nearest, UsageError } from '@kubelab/component-base';

/**
 * Reads an object in a configuration file field by field. It checks the type of each field, and rejects
 * unknown ones. Paths in errors look like `lab.yaml: nodes[1].memory`.
 */
export class Fields {
  readonly #values: Readonly<Record<string, unknown>>;
  readonly #path: string;
  readonly #asked: string[] = [];

  constructor(value: unknown, path: string) {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw new UsageError(`${path}: expected a map`);
    this.#values = value as Record<string, unknown>;
    this.#path = path;
  }

  #pathOf(name: string): string {
    return `${this.#path}${this.#path.includes(':') ? '.' : ': '}${name}`;
  }

  fail(name: string, why: string, hint?: string): never {
    throw new UsageError(`${this.#pathOf(name)}: ${why}`, hint);
  }

  raw(name: string): unknown {
    this.#asked.push(name);
    return this.#values[name] ?? undefined;
  }

  /** Reads a string field. Numbers and booleans are converted to strings. */
  text(name: string): string | undefined {
    const value = this.raw(name);
    if (value === undefined || typeof value === 'string') return value;
    if (typeof value === 'number' || typeof value === 'boolean') return String(value);
    return this.fail(name, 'expected a string');
  }

  number(name: string, least: number, most: number): number | undefined {
    const given = this.raw(name);
    if (given === undefined) return undefined;
    const value = typeof given === 'string' && given.trim() !== '' ? Number(given) : given;
    if (typeof value === 'number' && Number.isInteger(value) && value >= least && value <= most) return value;
    return this.fail(name, `expected an integer from ${least} to ${most}`);
  }

  flag(name: string): boolean | undefined {
    const value = this.raw(name);
    if (value === undefined || typeof value === 'boolean') return value;
    return (
      (typeof value === 'string' ? booleanOf(value) : undefined) ?? this.fail(name, 'expected true or false')
    );
  }

  choice<T extends string>(name: string, choices: readonly T[]): T | undefined {
    const value = this.text(name);
    // As in kind, an empty string selects the default.
    if (value === undefined || value === '') return undefined;
    return (
      choices.find((choice) => choice.toLowerCase() === value.toLowerCase()) ??
      this.fail(name, `expected ${choices.join(' or ')}`)
    );
  }

  /** Reads a list field. A single value is treated as a list with one item. */
  list<T>(name: string, read: (value: unknown, path: string) => T): T[] | undefined {
    const value = this.raw(name);
    if (value === undefined) return undefined;
    const path = this.#pathOf(name);
    if (!Array.isArray(value)) return [read(value, path)];
    return value.map((item, i) => read(item, `${path}[${i}]`));
  }

  texts(name: string): string[] | undefined {
    return this.list(name, (value) => {
      if (typeof value === 'string') return value;
      if (typeof value === 'number' || typeof value === 'boolean') return String(value);
      return this.fail(name, 'expected a list of strings');
    });
  }

  pairs(name: string): Record<string, string> | undefined {
    const value = this.raw(name);
    if (value === undefined) return undefined;
    if (typeof value !== 'object' || Array.isArray(value)) return this.fail(name, 'expected a map');
    return Object.fromEntries(
      Object.entries(value as object).map(([key, each]) => [key, String(each ?? '')]),
    );
  }

  /** Reads a map whose entries become flags. Booleans are converted to lowercase, as flags require. */
  flagPairs(name: string): Record<string, string> | undefined {
    const pairs = this.pairs(name);
    if (pairs === undefined) return undefined;
    return Object.fromEntries(Object.entries(pairs).map(([key, value]) => [key, flagValue(value)]));
  }

  fields(name: string): Fields | undefined {
    const value = this.raw(name);
    return value === undefined ? undefined : new Fields(value, this.#pathOf(name));
  }

  /** Throws an error if there is an unknown key. */
  end(): void {
    const unknown = Object.keys(this.#values).find((name) => !this.#asked.includes(name));
    if (unknown === undefined) return;
    const near = nearest(unknown, this.#asked);
    this.fail(
      unknown,
      'unknown key',
      near === undefined ? `valid keys: ${[...new Set(this.#asked)].join(', ')}` : `did you mean ${near}?`,
    );
  }
}

/** Parses a YAML 1.1 boolean, as kind and kubectl do. Returns undefined for any other text. */
export function booleanOf(text: string): boolean | undefined {
  if (/^(true|yes|y|on)$/i.test(text)) return true;
  return /^(false|no|n|off)$/i.test(text) ? false : undefined;
}

export function flagValue(text: string): string {
  return /^(true|false)$/i.test(text) ? text.toLowerCase() : text;
}
