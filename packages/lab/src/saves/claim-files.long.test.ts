process.env['KUBELAB_TEST_THOROUGH'] = '1';
await import('./claim-files.test.ts');
