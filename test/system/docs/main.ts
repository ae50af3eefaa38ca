// Implements `make docs`, which updates the manual's generated sections and figures, and the Helm chart's settings.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { repoPath } from '../../support/paths.ts'
import { IS_SMOKE } from '../../tools/bench/peers/kafka/options.ts'
import { RESULTS_DIR } from '../../tools/bench/peers/kafka/results.ts'
import { CHART_SETTINGS_FILE, chartSettings } from './chart-settings.ts'
import { FIGURES_CHART_FILE, FIGURES_PAGE, figuresChart } from './figures-chart.ts'
import { pages, read, renderSections } from './pages.ts'

function updateManual(): void {
  writeFileSync(repoPath(CHART_SETTINGS_FILE), chartSettings())
  writeFileSync(repoPath(FIGURES_CHART_FILE), figuresChart())
  for (const page of pages()) {
    const before = read(page)
    const after = renderSections(page, before)
    if (after === before) continue
    writeFileSync(repoPath(page), after)
    process.stdout.write(`updated ${page}\n`)
  }
}

/** The results of a smoke run mean nothing, so their page is written beside them instead of into the manual. */
function previewFigures(): void {
  const file = join(RESULTS_DIR, 'figures.md')
  writeFileSync(file, renderSections(FIGURES_PAGE, read(FIGURES_PAGE)))
  writeFileSync(join(RESULTS_DIR, 'figures.svg'), figuresChart())
  process.stdout.write(`wrote ${file}\n`)
}

if (IS_SMOKE) previewFigures()
else updateManual()
