process.env['KUBELAB_TEST_THOROUGH'] = '1';
await import('./round-trip.test.ts');
