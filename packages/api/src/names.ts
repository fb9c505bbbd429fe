/**
 * Checks the formats of names, with upstream's messages (`k8s.io/apimachinery/pkg/util/validation`). Each
 * function returns the reasons why a text is invalid, or an empty list.
 */

const DNS1123_LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
const DNS1123_SUBDOMAIN = `${DNS1123_LABEL}(\\.${DNS1123_LABEL})*`;
const SEARCH_LABEL = '_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?';
const SEARCH_DOMAIN = `${SEARCH_LABEL}(\\.${SEARCH_LABEL})*`;
const DNS1035_LABEL = '[a-z]([-a-z0-9]*[a-z0-9])?';
const QUALIFIED_NAME = '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]';
const LABEL_VALUE = `(${QUALIFIED_NAME})?`;
const CONFIG_KEY = '[-._a-zA-Z0-9]+';

const whole = (source: string) => new RegExp(`^(?:${source})$`);
const RE_LABEL = whole(DNS1123_LABEL);
const RE_SUBDOMAIN = whole(DNS1123_SUBDOMAIN);
const RE_SEARCH_DOMAIN = whole(SEARCH_DOMAIN);
const RE_1035 = whole(DNS1035_LABEL);
const RE_QUALIFIED = whole(QUALIFIED_NAME);
const RE_LABEL_VALUE = whole(LABEL_VALUE);
const RE_RELAXED_ENV_NAME = /^[ -<>-~]+$/;
const RE_CONFIG_KEY = whole(CONFIG_KEY);

export const LABEL_CHARACTERS_MAX = 63;
export const SUBDOMAIN_CHARACTERS_MAX = 253;

/**
 * As in upstream, the limits of label keys and values are stated in bytes, and those of other names in
 * characters.
 */
function tooLong(max: number, unit = 'characters'): string {
  return `must be no more than ${max} ${unit}`;
}

/**
 * Builds an error message from a description, examples and the regular expression, like upstream's
 * `RegexError`.
 */
export function regexError(sentence: string, source: string, ...examples: string[]): string {
  if (examples.length === 0) return `${sentence} (regex used for validation is '${source}')`;
  const quoted = examples.map((example) => `'${example}'`).join(',  or ');
  return `${sentence} (e.g. ${quoted}, regex used for validation is '${source}')`;
}

const LABEL_SENTENCE =
  "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', " +
  'and must start and end with an alphanumeric character';
const SUBDOMAIN_SENTENCE =
  "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', " +
  'and must start and end with an alphanumeric character';
const DNS1035_SENTENCE =
  "a DNS-1035 label must consist of lower case alphanumeric characters or '-', " +
  'start with an alphabetic character, and end with an alphanumeric character';

/**
 * Checks the length and format of a name. `wrongForm` builds the message, and is only called if the format is
 * wrong.
 */
function formatErrors(
  text: string,
  lengthMax: number,
  form: RegExp,
  wrongForm: () => string,
  unit?: string,
): string[] {
  const found = text.length > lengthMax ? [tooLong(lengthMax, unit)] : [];
  return form.test(text) ? found : [...found, wrongForm()];
}

export function dns1123LabelErrors(text: string): string[] {
  // A valid subdomain can only be an invalid label because it contains dots. In that case, report the dots
  // instead of the general message.
  return formatErrors(text, LABEL_CHARACTERS_MAX, RE_LABEL, () =>
    RE_SUBDOMAIN.test(text)
      ? 'must not contain dots'
      : regexError(LABEL_SENTENCE, DNS1123_LABEL, 'my-name', '123-abc'),
  );
}

export function dns1123SubdomainErrors(text: string): string[] {
  return subdomainErrors(text);
}

function subdomainErrors(text: string, unit?: string): string[] {
  const wrongForm = () => regexError(SUBDOMAIN_SENTENCE, DNS1123_SUBDOMAIN, 'example.com');
  return formatErrors(text, SUBDOMAIN_CHARACTERS_MAX, RE_SUBDOMAIN, wrongForm, unit);
}

/** Validates a DNS search domain, which may also contain underscores. */
export function searchDomainErrors(text: string): string[] {
  const sentence = SUBDOMAIN_SENTENCE.replace("'-'", "'_', '-'");
  const wrongForm = () => regexError(sentence, SEARCH_DOMAIN, 'example.com');
  return formatErrors(text, SUBDOMAIN_CHARACTERS_MAX, RE_SEARCH_DOMAIN, wrongForm);
}

export function dns1035LabelErrors(text: string): string[] {
  const wrongForm = () => regexError(DNS1035_SENTENCE, DNS1035_LABEL, 'my-name', 'abc-123');
  return formatErrors(text, LABEL_CHARACTERS_MAX, RE_1035, wrongForm);
}

/**
 * Checks that a name can be used as a URL path segment, like upstream's `IsValidPathSegmentName`. This allows
 * the colons in RBAC names.
 */
export function pathSegmentErrors(text: string): string[] {
  const found: string[] = [];
  if (text === '.' || text === '..') found.push(`may not be '${text}'`);
  for (const part of ['/', '%']) if (text.includes(part)) found.push(`may not contain '${part}'`);
  return found;
}

/**
 * Validates a qualified name, `[prefix/]name`. Label, annotation and taint keys, resource names and condition
 * types use this format.
 */
export function qualifiedNameErrors(text: string): string[] {
  const parts = text.split('/');
  const sentence =
    "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character";
  if (parts.length > 2) {
    const why = regexError(sentence, QUALIFIED_NAME, 'MyName', 'my.name', '123-abc');
    return [
      `a valid label key ${why} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')`,
    ];
  }
  const found: string[] = [];
  const name = parts.at(-1) ?? '';
  if (parts.length === 2) {
    const prefix = parts[0] ?? '';
    if (prefix === '') found.push('prefix part must be non-empty');
    else found.push(...subdomainErrors(prefix, 'bytes').map((why) => `prefix part ${why}`));
  }
  if (name === '') found.push('name part must be non-empty');
  else if (name.length > LABEL_CHARACTERS_MAX)
    found.push(`name part ${tooLong(LABEL_CHARACTERS_MAX, 'bytes')}`);
  if (!RE_QUALIFIED.test(name)) {
    found.push(`name part ${regexError(sentence, QUALIFIED_NAME, 'MyName', 'my.name', '123-abc')}`);
  }
  return found;
}

export const labelKeyErrors = qualifiedNameErrors;

export function labelValueErrors(text: string): string[] {
  const sentence =
    "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', " +
    'and must start and end with an alphanumeric character';
  const wrongForm = () => regexError(sentence, LABEL_VALUE, 'MyValue', 'my_value', '12345');
  return formatErrors(text, LABEL_CHARACTERS_MAX, RE_LABEL_VALUE, wrongForm, 'bytes');
}

/**
 * Validates an environment variable name using the rules introduced in 1.30
 * (`RelaxedEnvironmentVariableValidation`): any printable ASCII character except `=`.
 */
export function relaxedEnvNameErrors(text: string): string[] {
  if (text === '') return ['environment variable name must be non-empty'];
  if (RE_RELAXED_ENV_NAME.test(text)) return [];
  return ["a valid environment variable name must consist only of printable ASCII characters other than '='"];
}

/** Validates a ConfigMap or Secret key, which must be usable as a file name. */
export function configMapKeyErrors(text: string): string[] {
  const sentence = "a valid config key must consist of alphanumeric characters, '-', '_' or '.'";
  const wrongForm = () => regexError(sentence, CONFIG_KEY, 'key.name', 'KEY_NAME', 'key-name');
  return [...formatErrors(text, SUBDOMAIN_CHARACTERS_MAX, RE_CONFIG_KEY, wrongForm), ...hasChDirPrefix(text)];
}

function hasChDirPrefix(text: string): string[] {
  if (text === '.') return ["must not be '.'"];
  if (text === '..') return ["must not be '..'"];
  return text.startsWith('..') ? ["must not start with '..'"] : [];
}

/** Validates a container or Service port name, such as `http` or `grpc-web`. */
export function portNameErrors(text: string): string[] {
  const found: string[] = [];
  if (text.length > 15) found.push('must be no more than 15 characters');
  if (!/^[-a-z0-9]+$/.test(text))
    found.push('must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)');
  if (!/[a-z]/.test(text)) found.push('must contain at least one letter (a-z)');
  if (text.includes('--')) found.push('must not contain consecutive hyphens');
  if (text.startsWith('-') || text.endsWith('-')) found.push('must not begin or end with a hyphen');
  return found;
}

export function portNumberErrors(port: number): string[] {
  return Number.isInteger(port) && port >= 1 && port <= 65_535
    ? []
    : ['must be between 1 and 65535, inclusive'];
}
