import {
  dns1035LabelErrors,
  dns1123LabelErrors,
  dns1123SubdomainErrors,
  labelValueErrors,
  qualifiedNameErrors,
} from '@kubelab/api';
import { opaque } from '../types.ts';
import { Opaque, Optional } from '../values.ts';
import { declare, declareMember, type Overload } from './declare.ts';
import { uriError } from './url.ts';

type Check = (text: string) => readonly string[];

/**
 * Turns a validator for names into a validator for name prefixes. A prefix may end with a dash, because more
 * characters will be appended.
 */
const forPrefix =
  (check: Check): Check =>
  (text) =>
    check(text.endsWith('-') ? `${text.slice(0, -1)}a` : text);

const when =
  (isValid: (text: string) => boolean, message: string): Check =>
  (text) =>
    isValid(text) ? [] : [message];

const DATE = /^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])$/;
const DATE_TIME = /^\d{4}-\d\d-\d\d[Tt]\d\d:\d\d:\d\d(\.\d+)?([Zz]|[+-]\d\d:?\d\d)$/;
const UUID = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i;
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

const CHECKS: Readonly<Record<string, Check>> = {
  dns1123Label: dns1123LabelErrors,
  dns1123Subdomain: dns1123SubdomainErrors,
  dns1035Label: dns1035LabelErrors,
  qualifiedName: qualifiedNameErrors,
  dns1123LabelPrefix: forPrefix(dns1123LabelErrors),
  dns1123SubdomainPrefix: forPrefix(dns1123SubdomainErrors),
  dns1035LabelPrefix: forPrefix(dns1035LabelErrors),
  labelValue: labelValueErrors,
  uri: (text) => [uriError(text) ?? []].flat(),
  uuid: when((text) => UUID.test(text), 'does not match the UUID format'),
  byte: when((text) => text !== '' && BASE64.test(text), 'invalid base64'),
  date: when((text) => DATE.test(text) && !Number.isNaN(Date.parse(text)), 'invalid date'),
  datetime: when((text) => DATE_TIME.test(text) && !Number.isNaN(Date.parse(text)), 'invalid datetime'),
};

class Format extends Opaque {
  override readonly type = opaque('kubernetes.NamedFormat');
  readonly name: string;
  constructor(name: string) {
    super();
    this.name = name;
  }
  override equals(other: Format): boolean {
    return this.name === other.name;
  }
}

function validate({ name }: Format, text: string): Optional {
  const errors = CHECKS[name]?.(text) ?? [];
  return errors.length === 0 ? Optional.none : new Optional(errors);
}

const F = 'kubernetes.NamedFormat';

export const FORMATS: readonly Overload[] = [
  declareMember(`validate(${F}, string) optional(list(string))`, validate),
  declare(`format.named(string) optional(${F})`, (name: string) =>
    Object.hasOwn(CHECKS, name) ? new Optional(new Format(name)) : Optional.none,
  ),
  ...Object.keys(CHECKS).map((name) => declare(`format.${name}() ${F}`, () => new Format(name))),
];
