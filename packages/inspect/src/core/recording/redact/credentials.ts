/** Recognizes credentials outside Secrets by their format or by an adjacent name. This is best effort. */
import { fieldOf } from '../delta.ts';
import type { Span } from './bytes.ts';

/**
 * Name suffixes that indicate a credential. etcd's `initial-cluster-token` is excluded, because it is only a
 * name, and so is the switch `use-service-account-credentials`.
 */
const WORDS =
  'pass(?:word|wd|phrase)|(?<!initial-cluster-)token|secret|(?<!use-service-account-)credentials?|' +
  'authorization|(?:api|access|account|private|secret)[._-]?key|' +
  'key-data|secret_key_base|requirepass|masterauth|[._-]pass|;pwd';
/**
 * These suffixes only match in uppercase, because names such as `cache_key` and `topologyKey` are harmless.
 */
const VARIABLES = '_(?:KEY|PASS|PWD)';
const SECRET_NAME = new RegExp(`(?:${WORDS})$`, 'i');
const SECRET_VARIABLE = new RegExp(`${VARIABLES}$`);
const QUOTED = String.raw`"(?:[^"\\\n]|\\.){0,4096}"|'[^'\n]{0,4096}'`;
const AFTER_QUOTED_KEY = String.raw`["'][ \t]{0,80}[:=][ \t]{0,80}(?![{[ \t]|null\b|true\b|false\b)`;
const MYSQL = String.raw`\b(?:mysql|mariadb)[\w-]{0,10}`;

/** Returns patterns that match an assignment to any key that ends in `name`. */
function assignments(name: string, flags: string): RegExp[] {
  return [
    // Assignments such as `name=x`, `name = x` or `"name": x`.
    String.raw`(?:${name})(?:=|[ \t]{1,80}=[ \t]{0,80}|${AFTER_QUOTED_KEY})(?<value>${QUOTED}|[^\s&]+)`,
    // A line in a YAML, INI or properties file. For a YAML block scalar (`|` or `>`), the value includes the
    // following lines that are indented further.
    String.raw`^([ \t]{0,80})(?:- )?[\w.-]{0,80}(?:${name})(?:[ \t]{0,80}:|[ \t]{1,80}=)(?!//)[ \t]*` +
      String.raw`(?<value>[|>].*(?:\r?\n\1[ \t].*){0,4096}|\S.*)`,
    // YAML in flow style, such as `{name: x}`.
    String.raw`[{,] {0,8}[\w.-]{0,80}(?:${name}): {1,80}(?![{[ ])(?<value>${QUOTED}|[^\s,}]+)`,
    // An XML element.
    String.raw`<[\w:.-]{0,80}(?:${name})(?: [^<>]{0,200})?>(?<value><!\[CDATA\[[^\]]{0,4096}|[^<]+(?=</))`,
    // A name that is followed by a separate `value` field, in YAML, JSON or XML.
    String.raw`(?:${name})(?:["',\s]{1,80}value["']? ?[:=] {0,80}|</name>\s{0,80}<value>)(?<value>${QUOTED}|[^\s<,}]+)`,
  ].map((source) => new RegExp(source, `dgm${flags}`));
}

/**
 * Patterns that match credentials. They must run in linear time. Each quantifier that can cause backtracking
 * therefore needs either a length limit, or a guarantee that no new match attempt starts inside the text that
 * it has already scanned.
 */
const PATTERNS = [
  /(?<value>-----BEGIN [A-Z ]{0,20}PRIVATE KEY[A-Z ]{0,10}-{0,5}(?:[^-]|-(?!----)){0,16384}(?:-----END [A-Z ]{0,40}-----)?)/dg,
  // A JSON Web Token, or a signature in that form.
  /(?<![\w-])(?<value>eyJ[\w-]{8,}\.[\w-]*\.[\w-]{8,})/dg,
  // The password in a URL. The lookaheads exclude two similar forms: a port number, and an image tag followed
  // by a digest.
  /:\/\/[^\s:/@]{0,256}:(?!\d+[/?])(?<value>[^\s"]{1,256})@(?!sha256:)/dg,
  // A token in the user name part of a URL, as in `https://TOKEN@host`.
  /\bhttps?:\/\/(?<value>[^\s:/@"]{1,256})@/dg,
  // The access key in the dashboard's URL.
  /\/\?key=(?<value>[\w.%-]+)/dg,
  // The connection string of Go's MySQL driver.
  /\w:(?<value>[^\s"]{1,256})@(?:tcp|unix)\(/dg,
  // A password field in a struct that a Go program has printed.
  /pass(?:word|wd|phrase):(?<value>[^\s/"'][^\s"}]*)/dgi,
  /\bBearer (?<value>[\w.~+/=-]{8,})/dg,
  /authorization["']?[:=] {0,8}\[?["']?(?:Basic|Token) (?<value>[\w.~+/=-]+)/dgi,
  // The `auth` value in a Docker configuration or an .npmrc file.
  /(?:"auth" {0,8}: {0,8}"|\b_auth ?= ?|^ {0,80}auth: )(?<value>[\w+/]{8,}={0,2})/dgm,
  new RegExp(
    String.raw`(?:--[\w-]{0,40}(?:${WORDS})|\b(?:requirepass|masterauth))[ \t]{1,80}(?!-)(?<value>${QUOTED}|\S+)`,
    'dgi',
  ),
  new RegExp(String.raw`${MYSQL} (?:[^\n]{0,200}? )?-p(?<value>${QUOTED}|\S+)`, 'dg'),
  new RegExp(String.raw`\bredis-cli (?:[^\n]{0,200}? )?-a (?<value>${QUOTED}|\S+)`, 'dg'),
  /\bcurl (?:[^\n]{0,200}?\s{1,80})?(?:-[a-zA-Z]{0,5}u ?|--user[ =])["']?[^\s:]{0,256}:(?<value>[^\s"']+)/dg,
  /"kind": ?"Secret"[^\n]{0,4096}?"(?:data|stringData)": ?\{(?<value>[^{}]+)/dg,
  ...assignments(WORDS, 'i'),
  ...assignments(VARIABLES, ''),
];
/** Most texts contain none of these words, and checking that is much faster than trying each pattern. */
const HINT = /pass|token|secret|credential|auth|key|pwd|eyJ|@|bearer|mysql|mariadb|redis|curl/i;

export function credentialSpans(bytes: string): Span[] {
  if (!HINT.test(bytes)) return [];
  return PATTERNS.flatMap((pattern) => {
    const spans: Span[] = [];
    for (let match = pattern.exec(bytes); match !== null; match = pattern.exec(bytes)) {
      const [start, end] = match.indices?.groups?.['value'] ?? [0, 0];
      // Exclude the quotes from the span, so that a line of JSON remains valid after redaction.
      const quotes = Number(/^(["']).*\1$/.test(bytes.slice(start, end)));
      if (end - start > 2 * quotes) spans.push([start + quotes, end - quotes]);
    }
    return spans;
  });
}

/**
 * Reports whether a string field is a credential. The decision is based on the field's key, on the `name` in
 * a `name`/`value` pair, or on the preceding arguments in a command line.
 */
export function isCredentialField(owner: object, key: string, value: string): boolean {
  const isSecret = (name: unknown) =>
    typeof name === 'string' && (SECRET_NAME.test(name) || SECRET_VARIABLE.test(name));
  if (!Array.isArray(owner))
    return (
      isSecret(key) ||
      (key === 'value' && isSecret(fieldOf(owner, 'name'))) ||
      (key === 'auth' && /^[\w+/]{8,}={0,2}$/.test(value))
    );
  const before = fieldOf(owner, String(Number(key) - 1));
  if (before === '-u' || before === '--user') return /^[^:]*:\D/.test(value);
  if (/^-p./.test(value)) return /mysql|mariadb/.test(String(owner[0]).slice(-40));
  return typeof before === 'string' && /^--?[\w-]+$/.test(before) && isSecret(before);
}

export function isSecretManifest(text: string): boolean {
  return /^[ \t-]*kind: ["']?Secret["']?[ \t\r]*$/m.test(text);
}
