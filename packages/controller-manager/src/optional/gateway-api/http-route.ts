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
export const headerModifier = object({
  set: described('Replace the header.', list(header, 16, ['name'])),
  add: described('Put a value behind those that the header has.', list(header, 16, ['name'])),
  remove: list({ type: 'string' }, 16),
});

export const isFor = (field: string, type: string) => `has(self.${field}) == (self.type == '${type}')`;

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

export const backendFields = {
  group: { ...group, default: '' },
  kind: { ...kind, default: 'Service' },
  'name!': objectName,
  namespace,
  port,
};
export const needsPort = rules(
  rule("size(self.group) == 0 && self.kind == 'Service' ? has(self.port) : true", 'a Service needs a port'),
);

/** The field that belongs to each type of filter. */
const FILTER_FIELDS: Readonly<Record<string, string>> = {
  RequestHeaderModifier: 'requestHeaderModifier',
  ResponseHeaderModifier: 'responseHeaderModifier',
  RequestMirror: 'requestMirror',
  RequestRedirect: 'requestRedirect',
  URLRewrite: 'urlRewrite',
  ExtensionRef: 'extensionRef',
  CORS: 'cors',
};

const filter = object(
  {
    'type!': oneOf(Object.keys(FILTER_FIELDS)),
    requestHeaderModifier: headerModifier,
    responseHeaderModifier: headerModifier,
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
    extensionRef: object({ 'group!': group, 'kind!': kind, 'name!': objectName }),
    cors: object({
      allowOrigins: list(text(253, { minLength: 1 }), 64),
      allowCredentials: flag,
      allowMethods: list(oneOf([...METHODS, '*']), 9),
      allowHeaders: list(headerName, 64),
      exposeHeaders: list(headerName, 64),
      maxAge: integer(1, 2 ** 31 - 1, { default: 5 }),
    }),
  },
  rules(
    ...Object.entries(FILTER_FIELDS).map(([type, field]) =>
      rule(isFor(field, type), `${field} belongs to the type ${type}, and to no other`),
    ),
  ),
);

export const valueMatch = (maxLength: number) =>
  object({
    type: oneOf(['Exact', 'RegularExpression'], 'Exact'),
    'name!': headerName,
    'value!': text(maxLength, { minLength: 1 }),
  });

const match = object({
  path: object(
    {
      type: oneOf(['Exact', 'PathPrefix', 'RegularExpression'], 'PathPrefix'),
      value: text(1024, { default: '/' }),
    },
    {
      default: { type: 'PathPrefix', value: '/' },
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
      default: [{ path: { type: 'PathPrefix', value: '/' } }],
    }),
    filters: list(filter, 16),
    backendRefs: described(
      'Services that share the requests by weight.',
      list(
        object(
          { ...backendFields, weight: integer(0, 1_000_000, { default: 1 }), filters: list(filter, 16) },
          needsPort,
        ),
        16,
      ),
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

export const parentReference = object({
  group: { ...group, default: GROUP },
  kind: { ...kind, default: 'Gateway' },
  'name!': objectName,
  namespace,
  sectionName,
  port,
});

export const httpRouteSpec: Schema = object({
  parentRefs: described('Gateways, or listeners of them, that the route is for.', list(parentReference, 32)),
  hostnames: described('Names that the route is for; none: all of the listener.', list(hostname, 16)),
  rules: {
    ...list(routeRule, 16),
    minItems: 1,
    default: [{ matches: [{ path: { type: 'PathPrefix', value: '/' } }] }],
  },
});
