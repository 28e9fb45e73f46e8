name: schism
description: Test replicated systems for consistency violations. Needs no credentials.
inputs:
  config:
    description: Configuration file or test file. Defaults to schism.config.ts, .mts, .js, .mjs or .json, or else to each test file.
    default: ''
  hunt:
    description: How far each hunt goes, such as 2h or level-2. A time that ends before the least search gives exit code 2. Defaults to the value in the configuration file, or to level-1.
    default: ''
  cache:
    description: Name of the caches with the built images and what the hunts have covered. If empty, nothing is cached. Jobs of a matrix other than shards need one each.
    default: schism
  budget:
    description: Time limit for all tests, such as 10m. Defaults to the value in the configuration file.
    default: ''
  shard:
    description: Run only this part of the tests and hunts, such as 1/3. Defaults to all.
    default: ''
  seed:
    description: First seed of entries that give only a number of seeds. With it, hunts use no cache. Defaults to the value in the configuration file.
    default: ''
  backend:
    description: docker, sim, virtual-time or auto, for entries that do not say it. Defaults to the value in the configuration file.
    default: ''
  merge:
    description: Run no tests, but merge the reports of all shards in this folder.
    default: ''
  output:
    description: Folder for reports and runs.
    default: results/runs/ci
  artifact:
    description: Name of the artifact with the output folder. If empty, nothing is uploaded.
    default: schism
outputs:
  code:
    description: Exit code. 0 valid, 1 violation, 2 unknown, 253 infrastructure failure, 254 usage, 255 bug, 130 interrupted.
    value: ${{ steps.run.outputs.code }}
runs:
  using: composite
  steps:
    # Virtual time needs them, and Ubuntu restricts them. A self-hosted runner outlives the job, so it stays as it is.
    - name: Allow user namespaces
      id: namespaces
      if: runner.environment == 'github-hosted' && runner.os == 'Linux' && inputs.merge == ''
      shell: bash
      run: |
        setting=kernel.apparmor_restrict_unprivileged_userns
        if [ "$(sysctl -n "$setting" 2>/dev/null)" = 1 ]; then
          sudo -n sysctl -w "$setting=0" || echo 'User namespaces stay restricted, so virtual time runs in a container.'
        fi
    - name: Identify schism
      id: schism
      shell: bash
      working-directory: ${{ github.action_path }}
      run: node scripts/action/identify.mjs >> "$GITHUB_OUTPUT"
    - name: Restore the build of schism
      id: restore-build
      if: inputs.cache != ''
      uses: actions/cache/restore@v6
      with:
        path: |
          ${{ steps.schism.outputs.folder }}/dist
          ${{ steps.schism.outputs.folder }}/node_modules
        key: ${{ steps.schism.outputs.key }}
    # With the job's own Node, which later steps still get. npm refuses one that is older than 26.
    - name: Build schism
      if: steps.restore-build.outputs.cache-hit != 'true'
      shell: bash
      working-directory: ${{ github.action_path }}
      run: |
        npm ci --include=dev --ignore-scripts --no-audit --no-fund
        npm run build
        npm prune --omit=dev --ignore-scripts --no-save --no-audit --no-fund
        # Without a supervisor, schism runs virtual time in a container, or says what it lacks.
        if [ "$RUNNER_OS" = Linux ] && command -v "${CC:-cc}" >/dev/null; then
          mkdir -p dist/supervisor
          sh harness/backends/virtual-time/supervisor/build.sh dist/supervisor || rm -r dist/supervisor
        fi
    - name: Save the build of schism
      if: inputs.cache != '' && steps.restore-build.outputs.cache-hit != 'true'
      uses: actions/cache/save@v6
      with:
        path: |
          ${{ steps.schism.outputs.folder }}/dist
          ${{ steps.schism.outputs.folder }}/node_modules
        key: ${{ steps.schism.outputs.key }}
    - name: Restore the built images
      if: inputs.cache != '' && inputs.merge == ''
      uses: actions/cache/restore@v6
      with:
        path: ${{ runner.temp }}/schism-images
        key: ${{ inputs.cache }}-images-${{ github.job }}-${{ inputs.shard }}-${{ github.run_id }}-${{ github.run_attempt }}
        restore-keys: |
          ${{ inputs.cache }}-images-${{ github.job }}-${{ inputs.shard }}-
          ${{ inputs.cache }}-images-
    - name: List the restored images
      id: images
      if: inputs.cache != '' && inputs.merge == ''
      shell: bash
      run: |
        folder=$RUNNER_TEMP/schism-images
        mkdir -p "$folder"
        # An image that schism could not load and has saved again has the same name, but another inode.
        find "$folder" -type f -exec ls -i {} \; > "$folder.restored"
        echo "folder=$folder" >> "$GITHUB_OUTPUT"
    # A job without a cache of its own takes that of any other, such as last night's, for the order of its search.
    - name: Restore what the hunts have covered
      if: inputs.cache != '' && inputs.merge == ''
      uses: actions/cache/restore@v6
      with:
        path: ${{ inputs.output }}/runs/hunts
        key: ${{ inputs.cache }}-${{ github.job }}-${{ inputs.shard }}-${{ github.run_id }}-${{ github.run_attempt }}
        restore-keys: |
          ${{ inputs.cache }}-${{ github.job }}-${{ inputs.shard }}-
          ${{ inputs.cache }}-
    - name: Check the findings and hunt
      id: run
      shell: bash
      env:
        SCHISM: ${{ github.action_path }}/bin/schism.mjs
        SUPERVISOR: ${{ github.action_path }}/dist/supervisor
        SCHISM_IMAGE_CACHE: ${{ steps.images.outputs.folder }}
        CONFIG: ${{ inputs.config }}
        HUNT: ${{ inputs.hunt }}
        BUDGET: ${{ inputs.budget }}
        SHARD: ${{ inputs.shard }}
        SEED: ${{ inputs.seed }}
        BACKEND: ${{ inputs.backend }}
        MERGE: ${{ inputs.merge }}
        OUTPUT: ${{ inputs.output }}
      run: |
        if [ -n "$MERGE" ]; then
          words=(merge "$MERGE")
        else
          words=(ci)
          [ -z "$HUNT" ] || words+=(--hunt "$HUNT")
          [ -z "$BUDGET" ] || words+=(--budget "$BUDGET")
          [ -z "$SHARD" ] || words+=(--shard "$SHARD")
          [ -z "$SEED" ] || words+=(--seed "$SEED")
          [ -z "$BACKEND" ] || words+=(--backend "$BACKEND")
          [ -z "$CONFIG" ] || words+=("$CONFIG")
        fi
        [ ! -d "$SUPERVISOR" ] || export SCHISM_SUPERVISOR=$SUPERVISOR
        code=0
        node "$SCHISM" "${words[@]}" --output "$OUTPUT" || code=$?
        echo "code=$code" >> "$GITHUB_OUTPUT"
        exit "$code"
    - name: Save what the hunts have covered
      if: always() && inputs.cache != '' && inputs.merge == ''
      uses: actions/cache/save@v6
      with:
        path: ${{ inputs.output }}/runs/hunts
        key: ${{ inputs.cache }}-${{ github.job }}-${{ inputs.shard }}-${{ github.run_id }}-${{ github.run_attempt }}
    # schism renews the time of each file that it uses.
    - name: Drop the unused images
      id: used
      if: always() && steps.images.outputs.folder != ''
      shell: bash
      env:
        FOLDER: ${{ steps.images.outputs.folder }}
      run: |
        find "$FOLDER" -type f \( ! -newer "$FOLDER.restored" -o ! -name '*.image' \) -delete
        if find "$FOLDER" -type f -exec ls -i {} \; | grep -vxFf "$FOLDER.restored" >/dev/null; then
          echo new=true >> "$GITHUB_OUTPUT"
        fi
    - name: Save the built images
      if: always() && steps.used.outputs.new == 'true'
      uses: actions/cache/save@v6
      with:
        path: ${{ runner.temp }}/schism-images
        key: ${{ inputs.cache }}-images-${{ github.job }}-${{ inputs.shard }}-${{ github.run_id }}-${{ github.run_attempt }}
    - name: Keep reports and runs
      if: always() && inputs.artifact != ''
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: |
          ${{ inputs.output }}
          !${{ inputs.output }}/runs/hunts
        if-no-files-found: ignore
