import {
  described,
  flag,
  GROUP,
  group,
  hostname,
  integer,
  kind,
  list,
  namespace,
  object,
  objectName,
  oneOf,
  port,
  rule,
  rules,
  type Schema,
  sectionName,
  text,
} from './schema.ts';

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'CONNECT', 'OPTIONS', 'TRACE', 'PATCH'];
const TOKEN = "^[A-Za-z0-9!#$%&'*+\\-.^_\\x60|~]+$";
const headerName = text(256, { minLength: 1, pattern: TOKEN });

const header = object({ 'name!': headerName, 'value!': text(4096, { minLength: 1 }) });
const headerModifier = object({
  set: described('Replace the header.', list(header, 16, ['name'])),
  add: described('Put a value behind those that the header has.', list(header, 16, ['name'])),
  remove: list({ type: 'string' }, 16),
});

const isFor = (field: string, type: string) => `has(self.${field}) == (self.type == '${type}')`;

const pathModifier = object(
  {
    'type!': oneOf(['ReplaceFullPath', 'ReplacePrefixMatch']),
    replaceFullPath: text(1024),
    replacePrefixMatch: text(1024),
  },
  rules(
    rule(isFor('replaceFullPath', 'ReplaceFullPath'), 'replaceFullPath belongs to the type of its name'),
    rule(
      isFor('replacePrefixMatch', 'ReplacePrefixMatch'),
      'replacePrefixMatch belongs to the type of its name',
    ),
  ),
);

/** Returns the schema fields of an object reference, with the given defaults for `group` and `kind`. */
export const referenceTo = (usualGroup: string, usualKind: string) => ({
  group: { ...group, default: usualGroup },
  kind: { ...kind, default: usualKind },
  'name!': objectName,
  namespace,
});

export const backendFields = { ...referenceTo('', 'Service'), port };
export const needsPort = rules(
  rule("size(self.group) == 0 && self.kind == 'Service' ? has(self.port) : true", 'a Service needs a port'),
);

export const localReference = { 'group!': group, 'kind!': kind, 'name!': objectName };

/** Maps each filter type to the field that holds its configuration. */
const FILTER_FIELDS: Readonly<Record<string, string>> = {
  RequestHeaderModifier: 'requestHeaderModifier',
  ResponseHeaderModifier: 'responseHeaderModifier',
  RequestMirror: 'requestMirror',
  RequestRedirect: 'requestRedirect',
  URLRewrite: 'urlRewrite',
  ExtensionRef: 'extensionRef',
  CORS: 'cors',
};

/**
 * Returns the schema of a filter. It has the filter types that all routes support, plus the route-specific
 * ones in `own`.
 */
export function filterWith(own: Readonly<Record<string, Schema>>): Schema {
  const fields: typeof own = {
    requestHeaderModifier: headerModifier,
    responseHeaderModifier: headerModifier,
    extensionRef: object(localReference),
    ...own,
  };
  const known = Object.entries(FILTER_FIELDS).filter(([, field]) => field in fields);
  return object(
    { 'type!': oneOf(known.map(([type]) => type)), ...fields },
    rules(
      ...known.map(([type, field]) =>
        rule(isFor(field, type), `${field} belongs to the type ${type}, and to no other`),
      ),
    ),
  );
}

const filter = filterWith({
  requestMirror: object({
    'backendRef!': object(backendFields, needsPort),
    percent: integer(0, 100),
    fraction: object({
      'numerator!': integer(0, 2 ** 31 - 1),
      denominator: integer(1, 2 ** 31 - 1, { default: 100 }),
    }),
  }),
  requestRedirect: object({
    scheme: oneOf(['http', 'https']),
    hostname,
    path: pathModifier,
    port,
    statusCode: { type: 'integer', enum: [301, 302, 303, 307, 308], default: 302 },
  }),
  urlRewrite: object({ hostname, path: pathModifier }),
  cors: object({
    allowOrigins: list(text(253, { minLength: 1 }), 64),
    allowCredentials: flag,
    allowMethods: list(oneOf([...METHODS, '*']), 9),
    allowHeaders: list(headerName, 64),
    exposeHeaders: list(headerName, 64),
    maxAge: integer(1, 2 ** 31 - 1, { default: 5 }),
  }),
});

export const weight = integer(0, 1_000_000, { default: 1 });

export const valueMatch = (maxLength: number) =>
  object({
    type: oneOf(['Exact', 'RegularExpression'], 'Exact'),
    'name!': headerName,
    'value!': text(maxLength, { minLength: 1 }),
  });

const EVERY_PATH = { type: 'PathPrefix', value: '/' };

const match = object({
  path: object(
    {
      type: oneOf(['Exact', 'PathPrefix', 'RegularExpression'], 'PathPrefix'),
      value: text(1024, { default: '/' }),
    },
    {
      default: EVERY_PATH,
      ...rules(
        rule(
          "self.type == 'RegularExpression' || self.value.startsWith('/')",
          "the path must start with '/'",
        ),
        rule(
          "self.type == 'RegularExpression' || !self.value.matches('//|/[.][.]?(/|$)|%2[fF]|#')",
          "the path must hold no '//', '/./', '/../', '%2F' or '#'",
        ),
      ),
    },
  ),
  headers: list(valueMatch(4096), 16, ['name']),
  queryParams: list(valueMatch(1024), 16, ['name']),
  method: oneOf(METHODS),
});

const duration = { type: 'string', pattern: '^([0-9]{1,5}(h|m|s|ms)){1,4}$' };

const routeRule = object(
  {
    name: sectionName,
    matches: described('Any of them leads here; none: every request does.', {
      ...list(match, 64),
      default: [{ path: EVERY_PATH }],
    }),
    filters: list(filter, 16),
    backendRefs: described(
      'Services that share the requests by weight.',
      list(object({ ...backendFields, weight, filters: list(filter, 16) }, needsPort), 16),
    ),
    timeouts: object({ request: duration, backendRequest: duration }),
  },
  rules(
    rule(
      '!has(self.backendRefs) || size(self.backendRefs) == 0 || !has(self.filters) || self.filters.all(f, !has(f.requestRedirect))',
      'a rule that redirects has no backendRefs',
    ),
  ),
);

export const parentReference = object({ ...referenceTo(GROUP, 'Gateway'), sectionName, port });

export const parentRefs = described(
  'Gateways, or listeners of them, that the route is for.',
  list(parentReference, 32),
);
export const hostnames = described(
  'Names that the route is for; none: all of the listener.',
  list(hostname, 16),
);

export const httpRouteSpec: Schema = object({
  parentRefs,
  hostnames,
  rules: { ...list(routeRule, 16), minItems: 1, default: [{ matches: [{ path: EVERY_PATH }] }] },
});
