// Formats the text output of `weir explain` and `weir doctor`: one labeled, wrapped paragraph per finding.

import { printable } from '../../lib/base/printable.ts'
import { noProblemText } from '../../client/diagnosis/findings.ts'
import type { Diagnosis, DoctorReport, Finding } from '../../client/types.ts'

const LINE_WIDTH = 100
const LABEL_WIDTH = 9

export function diagnosisText(diagnosis: Diagnosis): string {
  const verdict = diagnosis.healthy ? ` ${noProblemText(diagnosis.skipped)}` : ''
  return [paragraph('', diagnosis.summary + verdict, 0), ...details(diagnosis)].join('\n')
}

export function doctorText(report: DoctorReport): string {
  const passed = report.passed.map(({ message }) => paragraph('ok', message)).join('')
  return [passed, ...details(report), paragraph('', report.summary, 0)].filter((block) => block !== '').join('\n')
}

function details({ findings, skipped }: Diagnosis): string[] {
  const notChecked = skipped.map(({ check, reason }) => paragraph('skipped', `Could not check ${check}: ${reason}.`))
  return [...findings.map(findingText), ...(skipped.length === 0 ? [] : [notChecked.join('')])]
}

function findingText({ code, message, nextStep, severity }: Finding): string {
  return (
    paragraph(severity, `${message} [${code}]`) + (nextStep === undefined ? '' : paragraph('', `Next: ${nextStep}`))
  )
}

/** Wraps at spaces, except within backticks, so that a command can be copied. */
function paragraph(label: string, text: string, indent = LABEL_WIDTH): string {
  const lines: string[] = []
  for (const [word] of printable(text).matchAll(/(?:`[^`]*`|\S)+/g)) {
    const last = lines.at(-1)
    if (last !== undefined && indent + last.length + 1 + word.length <= LINE_WIDTH)
      lines[lines.length - 1] += ` ${word}`
    else lines.push(word)
  }
  return lines.map((line, index) => `${(index === 0 ? label : '').padEnd(indent)}${line}\n`).join('')
}
