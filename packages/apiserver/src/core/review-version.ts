/** The API version of the reviews that a webhook receives. */
export type ReviewVersion = 'v1' | 'v1beta1';

export const reviewVersionOf = (text: string | undefined): ReviewVersion =>
  text === 'v1beta1' ? text : 'v1';

export const reviewVersionFlag = {
  type: 'string',
  default: 'v1',
  check: ([word]: readonly string[]) =>
    word === reviewVersionOf(word) ? undefined : 'must be v1 or v1beta1',
} as const;

export const REVIEW_VERSIONS = ['v1', 'v1beta1'];
