/** Opens what the last release stored. `releases.long.test.ts` covers the earlier ones. */
import { LAST_RELEASE } from './check-out.ts';
import { testStoredData } from './stored-data.ts';

await testStoredData(LAST_RELEASE);
