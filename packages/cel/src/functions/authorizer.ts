import { dns1123LabelErrors, dns1123SubdomainErrors } from '@kubelab/api';
import { EvaluationError } from '../errors.ts';
import { type CelType, opaque } from '../types.ts';
import { Opaque } from '../values.ts';
import { declareMember, type Overload } from './declare.ts';

/** What an authorization check asks about: a verb on a path or on a resource. */
export interface AuthorizerQuestion {
  readonly verb: string;
  /** Check this account instead of the user who sent the request. */
  readonly serviceAccount?: { readonly namespace: string; readonly name: string };
  readonly path?: string;
  readonly group?: string;
  readonly resource?: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
}

export interface AuthorizerAnswer {
  readonly allowed: boolean;
  readonly reason: string;
  readonly error?: string;
}

export type AskAuthorizer = (question: AuthorizerQuestion) => AuthorizerAnswer;

const PREFIX = 'kubernetes.authorization.';
export const AUTHORIZER_TYPE: CelType = opaque(`${PREFIX}Authorizer`);

/** An authorizer, or a partly built authorization check. */
class Check extends Opaque {
  readonly type: CelType;
  readonly ask: AskAuthorizer;
  readonly question: Partial<AuthorizerQuestion>;
  constructor(kind: string, ask: AskAuthorizer, question: Partial<AuthorizerQuestion>) {
    super();
    this.type = opaque(`${PREFIX}${kind}`);
    this.ask = ask;
    this.question = question;
  }
  override equals(other: Check): boolean {
    return this.ask === other.ask && JSON.stringify(this.question) === JSON.stringify(other.question);
  }
  with(more: Partial<AuthorizerQuestion>, kind = 'ResourceCheck'): Check {
    return new Check(kind, this.ask, { ...this.question, ...more });
  }
}

class Decision extends Opaque {
  override readonly type = opaque(`${PREFIX}Decision`);
  readonly answer: AuthorizerAnswer;
  constructor(answer: AuthorizerAnswer) {
    super();
    this.answer = answer;
  }
  override equals(other: Decision): boolean {
    return this.answer.allowed === other.answer.allowed;
  }
}

/**
 * Returns the value of the `authorizer` variable, which checks the permissions of the user who sent the
 * request.
 */
export function authorizerValue(ask: AskAuthorizer): Opaque {
  return new Check('Authorizer', ask, {});
}

/**
 * Returns the value of `authorizer.requestResource`: an authorization check that is preconfigured with the
 * request's resource.
 */
export function resourceCheckValue(ask: AskAuthorizer, about: Partial<AuthorizerQuestion>): Opaque {
  return new Check('ResourceCheck', ask, about);
}

function given(value: string, what: string): string {
  if (value.trim() === '') throw new EvaluationError(`${what} must not be empty`);
  return value;
}

function asAccount(check: Check, namespace: string, name: string): Check {
  if (dns1123LabelErrors(namespace).length > 0)
    throw new EvaluationError('Invalid service account namespace');
  if (dns1123SubdomainErrors(name).length > 0) throw new EvaluationError('Invalid service account name');
  return check.with({ serviceAccount: { namespace, name } }, 'Authorizer');
}

const decide = (check: Check, verb: string): Decision => new Decision(check.ask({ ...check.question, verb }));
const A = `${PREFIX}Authorizer`;
const P = `${PREFIX}PathCheck`;
const G = `${PREFIX}GroupCheck`;
const R = `${PREFIX}ResourceCheck`;
const D = `${PREFIX}Decision`;

export const AUTHORIZER: readonly Overload[] = [
  declareMember(`path(${A}, string) ${P}`, (check: Check, path: string) =>
    check.with({ path: given(path, 'path') }, 'PathCheck'),
  ),
  declareMember(`group(${A}, string) ${G}`, (check: Check, group: string) =>
    check.with({ group }, 'GroupCheck'),
  ),
  declareMember(`serviceAccount(${A}, string, string) ${A}`, asAccount),
  declareMember(`resource(${G}, string) ${R}`, (check: Check, resource: string) =>
    check.with({ resource: given(resource, 'resource') }),
  ),
  ...(['subresource', 'namespace', 'name', 'fieldSelector', 'labelSelector'] as const).map((part) =>
    declareMember(`${part}(${R}, string) ${R}`, (check: Check, value: string) =>
      check.with({ [part]: value }),
    ),
  ),
  declareMember(`check(${P}, string) ${D}`, decide),
  declareMember(`check(${R}, string) ${D}`, decide),
  declareMember(`errored(${D}) bool`, ({ answer }: Decision) => answer.error !== undefined),
  declareMember(`error(${D}) string`, ({ answer }: Decision) => answer.error ?? ''),
  declareMember(`allowed(${D}) bool`, ({ answer }: Decision) => answer.allowed),
  declareMember(`reason(${D}) string`, ({ answer }: Decision) => answer.reason),
];
