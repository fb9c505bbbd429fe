/** Defaulting and validation for the device requests in ResourceClaims and ResourceClaimTemplates. */
import { forbidden, invalid, required, tooLong, validateEach } from '../../field-errors.ts';
import type {
  DeviceClaim,
  DeviceConstraint,
  DeviceRequest,
  DeviceSelector,
  DeviceSubRequest,
  ExactDeviceRequest,
} from '../../generated/types.ts';
import type { ValidationOptions } from '../../kind-rules.ts';
import { aboveZero, dnsLabel, dnsSubdomain, type Errors, oneOf, requiredAs } from '../shared/checks.ts';
import * as check from './checks.ts';

export function defaultDeviceClaim(claim: DeviceClaim | undefined): void {
  for (const { exactly, firstAvailable } of claim?.requests ?? []) {
    for (const request of [...(exactly === undefined ? [] : [exactly]), ...(firstAvailable ?? [])]) {
      request.allocationMode ||= 'ExactCount';
      if (request.allocationMode === 'ExactCount') request.count ||= 1;
      for (const toleration of request.tolerations ?? []) toleration.operator ||= 'Equal';
    }
  }
}

const REQUESTS_MAX = 32;
const ALTERNATIVES_MAX = 8;
const SELECTORS_MAX = 32;
const CONSTRAINTS_MAX = 32;
export const CONFIGURATIONS_MAX = 32;
const EXPRESSION_BYTES_MAX = 10 * 1024;

export function* validateDeviceClaim(
  claim: DeviceClaim | undefined,
  path: string,
  options: ValidationOptions,
): Errors {
  const names = requestNamesOf(claim);
  yield* check.set(claim?.requests, `${path}.requests`, REQUESTS_MAX, {
    check: (request, at) => validateRequest(request, at, options),
    key: ({ name }) => name,
  });
  yield* check.list(claim?.constraints, `${path}.constraints`, CONSTRAINTS_MAX, (constraint, at) =>
    validateConstraint(constraint, at, names),
  );
  yield* check.list(claim?.config, `${path}.config`, CONFIGURATIONS_MAX, function* (config, at) {
    yield* check.requestReferences(config.requests, `${at}.requests`, names);
    yield* check.validateConfiguration(config.opaque, at);
  });
}

function* validateRequest(request: DeviceRequest, path: string, options: ValidationOptions): Errors {
  const { name, exactly, firstAvailable: alternatives = [] } = request;
  yield* dnsLabel(`${path}.name`, name ?? '');
  if (exactly === undefined && alternatives.length === 0)
    yield required(path, 'exactly one of `exactly` or `firstAvailable` is required');
  else if (exactly !== undefined && alternatives.length > 0)
    yield invalid(
      path,
      undefined,
      'exactly one of `exactly` or `firstAvailable` is required, but multiple fields are set',
    );
  else if (exactly !== undefined) yield* validateExactRequest(exactly, `${path}.exactly`, options);
  else
    yield* check.set(alternatives, `${path}.firstAvailable`, ALTERNATIVES_MAX, {
      *check(one, at) {
        yield* dnsLabel(`${at}.name`, one.name ?? '');
        yield* validateExactRequest(one, at, options);
      },
      key: (one) => one.name,
    });
}

function* validateExactRequest(
  request: ExactDeviceRequest | DeviceSubRequest,
  path: string,
  options: ValidationOptions,
): Errors {
  const { allocationMode: mode, count = 0 } = request;
  yield* requiredAs(dnsSubdomain, `${path}.deviceClassName`, request.deviceClassName);
  yield* validateSelectors(request.selectors, `${path}.selectors`, options);
  if (mode === 'All') {
    if (count !== 0)
      yield invalid(`${path}.count`, count, "must not be specified when allocationMode is 'All'");
  } else if (mode === 'ExactCount') {
    yield* aboveZero(`${path}.count`, count);
  } else yield* oneOf(`${path}.allocationMode`, mode, ['All', 'ExactCount']);
  yield* validateEach(request.tolerations, `${path}.tolerations`, check.validateDeviceToleration);
  yield* check.capacities(request.capacity?.requests, `${path}.capacity.requests`);
}

/**
 * Validates CEL device selectors. Callers omit `options` for expressions that are already stored, to avoid
 * compiling them again.
 */
export function validateSelectors(
  selectors: readonly DeviceSelector[] | undefined,
  path: string,
  options: ValidationOptions | undefined,
): Errors {
  return check.list(selectors, path, SELECTORS_MAX, function* ({ cel }, at) {
    if (cel === undefined) yield required(`${at}.cel`);
    else if (options !== undefined)
      yield* expressionErrors(cel.expression ?? '', `${at}.cel.expression`, options);
  });
}

function* expressionErrors(text: string, path: string, { deviceSelectorProblem }: ValidationOptions): Errors {
  if (Buffer.byteLength(text) > EXPRESSION_BYTES_MAX) {
    yield tooLong(path, EXPRESSION_BYTES_MAX);
    return;
  }
  const problem = deviceSelectorProblem?.(text);
  if (problem === undefined) return;
  yield 'invalid' in problem ? invalid(path, text, problem.invalid) : forbidden(path, problem.forbidden);
}

function* validateConstraint(constraint: DeviceConstraint, path: string, names: check.RequestNames): Errors {
  yield* check.requestReferences(constraint.requests, `${path}.requests`, names);
  const { matchAttribute, distinctAttribute } = constraint;
  if (matchAttribute !== undefined)
    yield* check.qualifiedAttributeName(matchAttribute, `${path}.matchAttribute`);
  else if (distinctAttribute !== undefined)
    yield* check.qualifiedAttributeName(distinctAttribute, `${path}.distinctAttribute`);
  else
    yield required(
      path,
      'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set',
    );
}

export function requestNamesOf(claim: DeviceClaim | undefined): check.RequestNames {
  const requests = claim?.requests ?? [];
  return new Set(
    requests.flatMap(({ name, firstAvailable }) => [
      name,
      ...(firstAvailable ?? []).map((one) => `${name}/${one.name}`),
    ]),
  );
}
