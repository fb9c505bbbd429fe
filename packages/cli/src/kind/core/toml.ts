/** Reads the TOML of containerd patches as a flat list of settings. Numbers, booleans and dates stay strings. Pure. */

export interface TomlSetting {
  readonly keys: readonly string[];
  readonly value: unknown;
}

const STRING = String.raw`"""[^]*?"""|'''[^]*?'''|"(?:[^"\\\n]|\\.)*"|'[^'\n]*'`;
const TOKEN = new RegExp(String.raw`#.*|${STRING}|[\w+:-]+|\S`, 'g');
const NESTING_MAX = 20;

/** Throws an Error if the text is not TOML. */
export function readToml(text: string): TomlSetting[] {
  const tokens = (text.match(TOKEN) ?? []).filter((token) => !token.startsWith('#')).toReversed();
  const accept = (token: string) => tokens.at(-1) === token && tokens.pop() !== undefined;
  const fail = (what: string): never => {
    throw new Error(`expected ${what}, found ${tokens.at(-1) ?? 'the end'}`);
  };
  const expect = (token: string) => accept(token) || fail(`"${token}"`);
  const word = (): string => {
    if (!/^([\w+-]|["'].)/s.test(tokens.at(-1) ?? '')) fail('a key or a value');
    const token = tokens.pop() ?? '';
    const [, quotes, content = token] = /^("""|'''|"|')(.*)\1$/s.exec(token) ?? [];
    return quotes === '"' ? (JSON.parse(token) as string) : content;
  };
  const dotted = (): string[] => {
    const words = [word()];
    while (accept('.')) words.push(word());
    return words;
  };
  const until = <T>(end: string, read: () => T): T[] => {
    const items: T[] = [];
    for (; !accept(end); accept(',')) items.push(read());
    return items;
  };
  const valueAt = (keys: readonly string[], depth: number): TomlSetting[] => {
    if (depth > NESTING_MAX) fail(`at most ${NESTING_MAX} levels of nesting`);
    if (accept('{')) return until('}', () => assignment(keys, depth + 1)).flat();
    if (!accept('[')) return [{ keys, value: dotted().join('.') }];
    const items = until(']', () => valueAt(keys, depth + 1)).flat();
    return [{ keys, value: items.map(({ value }) => value) }];
  };
  const assignment = (table: readonly string[], depth: number): TomlSetting[] => {
    const keys = [...table, ...dotted()];
    expect('=');
    return valueAt(keys, depth);
  };

  const settings: TomlSetting[] = [];
  for (let table: string[] = []; tokens.length > 0; ) {
    if (accept('[')) {
      const isList = accept('[');
      table = dotted();
      expect(']');
      if (isList) expect(']');
    } else settings.push(...assignment(table, 0));
  }
  return settings;
}
