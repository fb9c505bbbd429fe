/**
 * Parses the environment files that `fileKeyRef` refers to: lines of the form `NAME='value'`, which a POSIX
 * shell reads the same way.
 */

/**
 * Returns the first value of `key`, if the file has one. Throws if the text before that value is malformed.
 * Errors name only the line, because they end up in events, and the file may contain secrets.
 */
export function envFileValue(text: string, key: string): string | undefined {
  const lines = text.split(/\r?\n/);
  for (let index = 0; index < lines.length; index++) {
    const line = (lines[index] ?? '').replace(/^[ \t]+/, '');
    if (line === '' || line.startsWith('#')) continue;
    const invalid = (why: string) =>
      new Error(`invalid environment variable format at line ${index + 1}: ${why}`);
    const equals = line.indexOf('=');
    if (equals === -1) throw invalid("missing '='");
    const [name, value] = [line.slice(0, equals), line.slice(equals + 1)];
    if (name === '') throw invalid('empty variable name');
    if (/[ \t]$/.test(name)) throw invalid("whitespace before '=' is not allowed");
    // As in a shell, whitespace after the equals sign assigns an empty value.
    if (/^[ \t]/.test(value)) {
      if (!/^[ \t]+(#|$)/.test(value)) throw invalid("unexpected content after whitespace following '='");
      if (name === key) return '';
      continue;
    }
    if (!value.startsWith("'")) throw invalid('value must be enclosed in single quotes');
    const parts = [value.slice(1)];
    while (parts.at(-1)?.includes("'") === false) {
      const next = lines[index + parts.length];
      if (next === undefined) throw invalid('unclosed single quote');
      parts.push(next);
    }
    index += parts.length - 1;
    const quoted = parts.join('\n');
    const end = quoted.indexOf("'");
    if (!/^'([ \t]+#|[ \t]*$)/.test(quoted.slice(end)))
      throw invalid('unexpected content after closing quote');
    if (name === key) return quoted.slice(0, end);
  }
  return undefined;
}
