version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: monthly
    # Wait before proposing a new version, because malicious versions are usually withdrawn within days.
    cooldown:
      default-days: 7
    groups:
      # Each major update gets its own pull request.
      minor-and-patch:
        update-types: [minor, patch]
    ignore:
      # The major version of Node.js is also in the launcher and the images, so it is changed by hand.
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ['*']
