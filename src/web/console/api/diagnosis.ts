// The JSON types of `GET /explain?topic=&partition=`, `?group=` or `?broker=`, and of `GET /doctor`. They are the SDK's.

export type { Diagnosis, DoctorReport, ExplainSubject, Finding } from '../../../client/types.ts'
