// Makes the brokers' reports of missing records fail, as if no controller could store them.

import { ControllerLink } from '../../../broker/cluster/controller-link.ts'
import { weirError } from '../../../src/lib/base/error-code.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'

export async function withoutLossReports(act: () => Promise<void>): Promise<void> {
  const call = Reflect.get(ControllerLink.prototype, 'call')
  ControllerLink.prototype.call = new Proxy(call, {
    apply: (target, link, args): unknown =>
      args[0] === methods.brokerLink.reportMissingRecords
        ? Promise.reject(weirError('REQUEST_TIMED_OUT', 'dropped'))
        : Reflect.apply(target, link, args)
  })
  await act().finally(() => (ControllerLink.prototype.call = call))
}
