await import('./image.e2e.test.ts');
