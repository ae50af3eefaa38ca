// Converts the decimal and the timestamp of payment.avsc. By default, avsc takes and returns their underlying types.

function toAvro(json) {
  const value = JSON.parse(json)
  if (value.total === undefined) return value
  const total = Buffer.alloc(8)
  total.writeBigInt64BE(BigInt(value.total.replace('.', '')))
  return { total, at: Date.parse(value.at) }
}

function fromAvro(value) {
  if (value.total === undefined) return JSON.stringify(value)
  const cents = BigInt.asIntN(8 * value.total.length, BigInt(`0x${value.total.toString('hex')}`))
  return JSON.stringify({ total: `${cents}`.replace(/\d\d$/, '.$&'), at: new Date(value.at) })
}

module.exports = { toAvro, fromAvro }
