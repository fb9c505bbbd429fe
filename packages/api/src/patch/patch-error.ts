import { type ApiError, apiErrorFrom, errors } from '../errors.ts';
import { invalid } from '../field-errors.ts';

/**
 * Returns the error for a well-formed patch that cannot be applied, because of a failed `test` operation or a
 * missing path.
 *
 * As in upstream, `why` is not sent to the client. If it were in `details.causes`, kubectl would print it
 * instead of the error message.
 */
export function unprocessablePatch(why: string | Error): ApiError {
  const error = apiErrorFrom({
    code: 422,
    reason: 'Invalid',
    message: 'the server rejected our request due to an error in our request',
    details: {},
  });
  error.cause = why instanceof Error ? why : new Error(why);
  return error;
}

/**
 * Returns the error for a strategic merge patch whose lists cannot be merged. As in upstream, the message
 * includes the reason. The status is 422, whereas upstream uses 500.
 */
export function unmergeablePatch(why: string): ApiError {
  return apiErrorFrom({ code: 422, reason: 'Invalid', message: why, details: {} });
}

/**
 * Returns the error for a patch whose result is not a valid object of its kind. `text` is the raw patch body.
 */
export function invalidPatch(text: string, why: string): ApiError {
  return errors.invalid({ group: '', kind: '' }, '', [invalid('patch', text, why)]);
}
