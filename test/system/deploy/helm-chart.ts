// Renders the Helm chart, and turns its StatefulSets into containers by the rules that Kubernetes applies.

import { parseAllDocuments } from 'yaml'

import { repoPath } from '../../support/paths.ts'
import { IMAGE, type ContainerSpec } from './container-network.ts'
import { run } from './programs.ts'

export const CHART = repoPath('deploy/helm/weir')
export const NAMESPACE = 'streams'

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string; readonly scheme: string }
  readonly terminationGracePeriodSeconds?: number
}

export interface PodContainer extends Readonly<Record<'startupProbe' | 'livenessProbe' | 'readinessProbe', Probe>> {
  readonly args: readonly string[]
  readonly env: readonly { name: string; value?: string; valueFrom?: { fieldRef: { fieldPath: string } } }[]
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string; readonly readOnly?: boolean }[]
  readonly lifecycle?: { readonly preStop: { readonly exec: { readonly command: readonly string[] } } }
}

type Labels = Readonly<Record<string, string>>

interface Relabeling {
  readonly sourceLabels: readonly string[]
  readonly regex: string
  readonly targetLabel: string
  readonly replacement: string
}

/** The fields that the tests read, of all kinds of resources. */
export interface Resource {
  readonly kind: string
  readonly metadata: { readonly name: string; readonly labels: Labels }
  readonly data: Labels
  readonly spec: {
    readonly replicas: number
    readonly ports: readonly { readonly name: string; readonly appProtocol?: string }[]
    readonly serviceName: string
    readonly podManagementPolicy: string
    readonly ordinals: { readonly start: number }
    readonly publishNotReadyAddresses?: boolean
    readonly podMetricsEndpoints: readonly { readonly relabelings?: readonly Relabeling[] }[]
    readonly selector: Labels & { readonly matchLabels?: Labels }
    readonly template: {
      readonly metadata: { readonly labels: Labels }
      readonly spec: {
        readonly containers: readonly [PodContainer]
        readonly terminationGracePeriodSeconds: number
        readonly securityContext: { readonly runAsUser: number; readonly runAsGroup: number }
        readonly volumes?: readonly { name: string; secret?: { secretName: string }; configMap?: { name: string } }[]
      }
    }
  }
}

export interface Pod extends ContainerSpec {
  readonly container: PodContainer
}

export function setArguments(values: readonly string[]): string[] {
  return ['image.repository=weir', ...values].flatMap((value) => ['--set', value])
}

export function render(...values: readonly string[]): Promise<readonly Resource[]> {
  return renderChart(CHART, values)
}

export async function renderChart(chart: string, values: readonly string[]): Promise<readonly Resource[]> {
  const release = ['weir', chart, '--namespace', NAMESPACE, '--kube-version', '1.28.0']
  const text = await run('helm', ['template', ...release, ...setArguments(values)])
  const documents = parseAllDocuments(text)
  const errors = documents.flatMap((document) => document.errors)
  if (errors.length > 0) throw errors[0]!
  return documents.map((document) => document.toJS() as Resource | null).filter((resource) => resource !== null)
}

export function ofKind(resources: readonly Resource[], kind: string): readonly Resource[] {
  return resources.filter((resource) => resource.kind === kind)
}

/** Returns the pods of all StatefulSets. `directoryOf` returns the directory of a Secret, ConfigMap or claim. */
export function podsOf(resources: readonly Resource[], directoryOf: (name: string) => string): readonly Pod[] {
  return ofKind(resources, 'StatefulSet').flatMap(({ metadata, spec }) => {
    const { containers, securityContext, volumes = [] } = spec.template.spec
    const [container] = containers
    // Before a pod is ready, its name resolves only if its Service says so.
    const service = ofKind(resources, 'Service').find((one) => one.metadata.name === spec.serviceName)
    const hasName = service?.spec.publishNotReadyAddresses === true && selects(service.spec.selector, spec.template)
    return Array.from({ length: spec.replicas }, (_, index): Pod => {
      const ordinal = spec.ordinals.start + index
      const pod = `${metadata.name}-${ordinal}`
      return {
        container,
        hosts: hasName ? [`${pod}.${spec.serviceName}.${NAMESPACE}.svc.cluster.local`] : [],
        command: [...IMAGE.entrypoint, ...container.args],
        env: environmentOf(container, String(ordinal)),
        user: `${securityContext.runAsUser}:${securityContext.runAsGroup}`,
        volumes: container.volumeMounts.map(({ name, mountPath, readOnly }) => {
          const volume = volumes.find((one) => one.name === name)
          const source = volume?.secret?.secretName ?? volume?.configMap?.name ?? `${name}-${pod}`
          return `${directoryOf(source)}:${mountPath}:${readOnly === true ? 'ro' : 'rw'}`
        })
      }
    })
  })
}

export function selects(selector: Labels, pod: Resource['spec']['template']): boolean {
  return Object.entries(selector).every(([label, value]) => pod.metadata.labels[label] === value)
}

/** Resolves the downward API, and replaces each $(NAME) with the value of a variable that is defined before it. */
export function environmentOf({ env }: PodContainer, ordinal = '', nodeName = '', ip = ''): Record<string, string> {
  const fields = new Map([
    ["metadata.labels['apps.kubernetes.io/pod-index']", ordinal],
    ['spec.nodeName', nodeName],
    ['status.podIP', ip]
  ])
  const resolved: Record<string, string> = {}
  for (const { name, value, valueFrom } of env) {
    resolved[name] =
      value?.replaceAll(/\$\((\w+)\)/g, (text, variable: string) => resolved[variable] ?? text) ??
      fields.get(valueFrom!.fieldRef.fieldPath)!
  }
  return resolved
}
