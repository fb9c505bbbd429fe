/**
 * Writes the YAML that the sample recording shows, which is committed and so cannot bundle the yaml package.
 */

/** Strings that no YAML parser takes for a number, a boolean, null or syntax. All others are quoted. */
const PLAIN = /^(?!(y|n|yes|no|on|off|true|false|null)$)[a-z/][\w./-]*( [\w./-]+|:[\w./-]+)*$/i;

export function stringify(value: unknown): string {
  return `${linesOf(value).join('\n')}\n`;
}

function linesOf(value: unknown): string[] {
  if (!isBlock(value))
    return [typeof value === 'string' && PLAIN.test(value) ? value : JSON.stringify(value)];
  if (Array.isArray(value))
    return value.flatMap((item) => linesOf(item).map((line, at) => `${at === 0 ? '-' : ' '} ${line}`));

  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return fields
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, field]) => {
      const [key, lines] = [linesOf(name).join(), linesOf(field)];
      if (!isBlock(field)) return `${key}: ${lines.join()}`;
      return [`${key}:`, ...lines.map((line) => (Array.isArray(field) ? line : `  ${line}`))];
    });
}

function isBlock(value: unknown): value is object {
  return (
    typeof value === 'object' && value !== null && Object.values(value).some((each) => each !== undefined)
  );
}
