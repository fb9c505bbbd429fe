import type { ApiError } from '../api/http.ts';

/** Shown instead of the UI while it cannot be used. */
export function Gate({ problem }: { problem: ApiError }) {
  const needsKey = problem.code === 401;
  return (
    <div class="gate">
      <h1>{needsKey ? 'This browser has no access key for the lab.' : 'The lab is not responding.'}</h1>
      {needsKey ? (
        <>
          <p>To get a new address with an access key, run:</p>
          <pre>./kubelab open</pre>
        </>
      ) : (
        <p>It may be stopped or still starting. The dashboard reconnects automatically.</p>
      )}
    </div>
  );
}
