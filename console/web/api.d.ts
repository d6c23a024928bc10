// The shapes of the admin API's answers, as api/openapi/*.json describes them. A test holds
// answers of a node against them. Times are ISO 8601 in UTC.

export type JSONObject = { [name: string]: any };

/** POST /session answers it; GET /session the same without key, and without end for the admin token. */
export interface Session { key: string; actor: string; expires: string }

/** GET /statistics */
export interface Statistics { devices: number; enabled: number; disabled: number; connected: number }

/** What POST /live follows under one name. */
export type Follow =
  | { query: string }
  | {
      topic: string;
      last?: number;
      since?: string;
      /** `partition:offset`, several with commas: goes on after these records */
      after?: string;
      /** a condition as pipelines have it */
      where?: string;
      key?: string;
      partition?: number;
      /** records a second at most; what is left out comes as `{ skipped }` */
      rate?: number;
    }
  | { pipeline: string; samples?: boolean }
  | { status: true }
  | { metrics: string[]; scope?: 'node' | 'cluster' };

export interface FailedFollow { error: { code: string; message: string; trackingId: string } }
/** Events of `{ query }`. */
export type QueryEvent =
  | { kind: 'added' | 'changed' | 'removed'; deviceId: string; moduleId?: string; position?: string; row?: JSONObject }
  | { kind: 'ready' }
  | { kind: 'reset'; reason: string }
  | { kind: 'cut'; reason: string; message: string };
/** Events of `{ topic }`; end: the records that were there are out. */
export type TopicEvent = LogRecord | { skipped: number } | { end: true };
/** Events of `{ status }`: only the members that changed, each whole. */
export interface StatusEvent { status?: Status; health?: Health; statistics?: Statistics; pipelines?: Pipeline[] }
/** Events of `{ metrics }`, every 5 s. */
export interface MetricsEvent { time: string; step: string; missingNodes?: string[]; series: { name: string; labels: { [label: string]: string }; value: number | null }[] }

/** GET /topics */
export interface Topic {
  topic: string;
  partitions: number;
  records: number;
  bytes?: number;
  newest?: string;
  /** `devices`, `hub`, `pipeline NAME`; other programs are not known */
  writers: string[];
}

export interface PipelineWarning {
  kind: 'query' | 'unused_time_policy' | 'unknown_field' | 'source';
  line?: number;
  column?: number;
  length?: number;
  message: string;
  field?: string;
  suggestion?: string;
}

/** GET /topics/{topic}/fields */
export interface SourceFields { source: string; records: number; truncated: boolean; fields: SourceField[]; builtins: SourceField[] }
export interface SourceField { name: string; path: string[]; types: string[]; records?: number }

/** GET /files */
export interface File { name: string; size: number; modified: string }

/** POST /pipelines/{name}/check */
export interface Check {
  errors: { line?: number; column?: number; message: string; expected?: string }[];
  warnings: string[];
  warningDetails: PipelineWarning[];
  source: string;
  into: string[];
  keepsWindows: boolean;
}

/** GET /pipelines/{name}/time, and the events of `{ pipeline }`. */
export interface PipelineTime {
  /** the node's clock */
  now: string;
  size?: string;
  /** equals size when the window tumbles */
  hop?: string;
  policies: { late?: string; outOfOrder?: string; early?: string };
  partitions: PartitionTime[];
  windows: EventWindow[];
  sample: Sample[];
  /** when there is more than one windowed step; the first one's are above */
  steps?: { name?: string; size?: string; hop?: string; partitions?: number; windows: EventWindow[] }[];
}
export interface PartitionTime {
  /** topic, where there are several */
  source?: string;
  partition: number;
  arrival?: string;
  newest?: string;
  watermark?: string;
  lag: number;
  in: number;
  out: number;
  adjusted: number;
  dropped: number;
}
export interface EventWindow { end: string; start: string; closed: boolean; records: number; keys?: number; rows?: number }
export interface Sample {
  event: string;
  arrival: string;
  key: string;
  partition: number;
  offset: number;
  ruling: 'in_time' | 'accepted' | 'adjusted' | 'dropped' | 'side_output';
  reason?: 'late' | 'out_of_order' | 'early' | 'past_grace';
}

/** GET /refusals */
export interface RefusedSignIn { time: string; device: string; listener: string; address: string; reason: string; count?: number }

/** GET /metrics */
export interface MetricsOverTime { from: string; step: string; missingNodes?: string[]; series: { name: string; labels: { [label: string]: string }; values: (number | null)[] }[] }

export type Permission = 'RegistryRead' | 'RegistryWrite' | 'ServiceConnect' | 'DeviceConnect';
export interface Policy { name: string; permissions: Permission[] }

export interface IPFilter {
  /** rules of the configuration, which come first */
  configured: string[];
  rules: string[];
}

export interface AuditLine {
  time: string;
  kind: string;
  /** device id, or name of a setting */
  object: string;
  module?: string;
  actor: string;
  credential: string;
  address: string;
  requestId: string;
  partition: number;
  offset: number;
  detail?: unknown;
}

export interface AuditNext {
  /** `after` of the next page */
  next: string;
  /** `since` of the next page */
  since: string;
}

export interface Command {
  body?: string;
  /** in place of `body`, for bytes that are no text */
  bodyBase64?: string;
  messageId?: string;
  correlationId?: string;
  userId?: string;
  contentType?: string;
  contentEncoding?: string;
  ack?: 'none' | 'positive' | 'negative' | 'full';
  expiry?: string;
  properties?: Record<string, string>;
}

export interface QueuedCommand {
  sequenceNumber: number;
  messageId?: string;
  ack: string;
  /** `invisible`: the device has it and has not settled it */
  state: 'enqueued' | 'invisible';
  enqueued: string;
  expires: string;
  deliveryCount: number;
  size: number;
}

export interface Device {
  deviceId: string;
  generationId: string;
  etag: string;
  connectionState: 'Connected' | 'Disconnected';
  /** time in UTC without a zone; year 1: never */
  connectionStateUpdatedTime: string;
  /** time in UTC without a zone; year 1: never */
  lastActivityTime: string;
  cloudToDeviceMessageCount: number;
  authentication: Authentication;
  status: 'enabled' | 'disabled';
  statusReason: string | null;
  /** time in UTC without a zone; year 1: never */
  statusUpdatedTime: string;
  capabilities: Capabilities;
  deviceScope: string;
  parentScopes: string[];
}

export interface DeviceInput {
  status?: 'enabled' | 'disabled';
  statusReason?: string | null;
  capabilities?: Capabilities;
  deviceScope?: string;
  parentScopes?: string[];
  authentication?: Authentication;
}

export interface Module {
  deviceId: string;
  moduleId: string;
  managedBy: string | null;
  generationId: string;
  etag: string;
  connectionState: 'Connected' | 'Disconnected';
  /** time in UTC without a zone; year 1: never */
  connectionStateUpdatedTime: string;
  /** time in UTC without a zone; year 1: never */
  lastActivityTime: string;
  cloudToDeviceMessageCount: number;
  authentication: Authentication;
}
export interface ModuleInput { managedBy?: string | null; authentication?: Authentication }

export interface ErrorAnswer {
  error: {
    code: string;
    message: string;
    /** finds the cause in the node's log */
    trackingId: string;
  };
}

export interface Authentication {
  type?: 'sas' | 'selfSigned' | 'certificateAuthority' | 'none';
  symmetricKey?: { primaryKey?: string | null; secondaryKey?: string | null };
  x509Thumbprint?: { primaryThumbprint?: string | null; secondaryThumbprint?: string | null };
}
export interface Capabilities { iotEdge?: boolean }
export interface MethodCall { methodName: string; payload?: unknown; responseTimeoutInSeconds?: number; connectTimeoutInSeconds?: number }

export interface Job {
  jobId: string;
  type: string;
  status: string;
  queryCondition: string;
  createdTime: string;
  startTime: string;
  endTime?: string;
  maxExecutionTimeInSeconds: number;
  cloudToDeviceMethod?: MethodCall;
  updateTwin?: JSONObject;
  maxDevicesPerSecond?: number;
  haltAboveFailedPercent?: number;
  failureReason?: string;
  statusMessage?: string;
  deviceJobStatistics: { deviceCount: number; failedCount: number; succeededCount: number; runningCount: number; pendingCount: number; cancelledCount?: number };
}

export interface JobInput {
  type: 'scheduleUpdateTwin' | 'scheduleDeviceMethod';
  /** with `etag`, `tags` and `properties.desired` */
  updateTwin?: JSONObject | null;
  cloudToDeviceMethod?: MethodCall;
  /** `*`: all devices */
  queryCondition?: string;
  startTime?: string;
  maxExecutionTimeInSeconds?: number;
  maxDevicesPerSecond?: number;
  haltAboveFailedPercent?: number;
}

export interface Configuration {
  id: string;
  schemaVersion: string;
  labels: JSONObject | null;
  content: JSONObject;
  targetCondition: string;
  createdTimeUtc: string;
  lastUpdatedTimeUtc: string;
  priority: number;
  systemMetrics: Metrics;
  metrics: Metrics;
  etag: string;
}

export interface ConfigurationInput {
  labels?: Record<string, string>;
  content?: JSONObject;
  targetCondition?: string;
  priority?: number;
  metrics?: { queries?: Record<string, string> };
}
export interface Metrics { results: Record<string, number>; queries: Record<string, string> }

export interface Health {
  status: State;
  components: {
    name: string;
    state: State;
    since?: string;
    cause?: string;
    impact?: string;
    /** what to do about it */
    next?: string;
    critical?: boolean;
  }[];
}

export type State = 'available' | 'degraded' | 'unavailable' | 'unknown';

export interface Status {
  absent?: AbsentNode[];
  /** why devices or topics is missing */
  unknown?: { [member: string]: string };
  version: string;
  node: string;
  hub: string;
  program?: string;
  data?: string;
  started: string;
  hostnames: string[] | null;
  listeners: Record<string, string> | null;
  devices?: { total: number; disabled: number; connected: number };
  topics?: { topic: string; partitions: number; records: number }[];
  members?: { node: string; address: string; state: string; partitions: number[] }[];
  cores?: {
    core: string;
    topic: string;
    partition: number;
    /** next to read */
    offset: number;
    /** records */
    lag: number;
    owner?: string;
    committed?: string;
    state: string;
    cause?: string;
  }[];
}

/** A node that should be among the members and is not. */
export interface AbsentNode {
  node: string;
  /** its newest run */
  process: string;
  address?: string;
  state: 'gone' | 'cut off';
  /** when the node that was asked noticed it */
  since: string;
}

export interface Cluster {
  absent?: AbsentNode[];
  members: {
    node: string;
    /** this run of the node */
    process: string;
    /** of the cluster */
    address?: string;
    zone?: string;
    weight: number;
    /** it gave this answer */
    asked?: boolean;
    leaving?: boolean;
    diskFull?: boolean;
    /** it has lost the log */
    noLog?: boolean;
    /** it serves nothing because of a network cut */
    steppedAside?: boolean;
    /** how it failed to tell of itself; copies, links and connections are not known then */
    noAnswer?: string;
    /** that it owns */
    partitions: number[];
    /** partitions that it has a copy of */
    copies: number[];
    /** to other members */
    links: number;
    /** of devices and modules */
    connections: number;
  }[];
  partitions: {
    partition: number;
    /** process; absent while the partition moves */
    owner?: string;
    /** `running`, or what keeps it from that */
    state: string;
    /** records */
    lag: { devices: number; pipelines: number };
    copies: {
      process: string;
      /** it could go on at once */
      warm: boolean;
    }[];
    /** to the node that should have the partition */
    move?: {
      to: string;
      underWay?: boolean;
      /** until it begins */
      seconds?: number;
      /** it does not begin before there is a warm copy */
      waitsForCopy?: boolean;
    };
    /** what would follow if the owner died */
    takeOver?: {
      /** that goes on; the owner if there is no other */
      process: string;
      from: 'copy' | 'store' | 'log';
      /** seconds */
      storeAge?: number;
      /** to replay */
      records: number;
      /** estimate, from the death to the first answer */
      seconds: number;
    };
  }[];
}

export interface PipelineInput {
  name?: string;
  query: string;
  /** duration such as `5s`, as the others */
  late?: string;
  outOfOrder?: string;
  early?: string;
  onLate?: 'adjust' | 'drop' | 'side_output' | 'accept';
  onOutOfOrder?: 'adjust' | 'drop' | 'side_output' | 'accept';
  onEarly?: 'side_output' | 'drop' | 'clamp';
  grace?: string;
  key?: string;
  arrival?: 'record' | 'read';
  /** topics of names that the query reads */
  inputs?: Record<string, string>;
  /** topics of names that it writes */
  outputs?: Record<string, string>;
}

export interface Trial {
  outputs: {
    topic: string;
    /** rows that are left out */
    more?: number;
    rows: { key: string; value: JSONObject }[];
  }[];
  refused: Refusal[];
  late: Refusal[];
}
export interface Refusal { reason: string; detail?: string; source: string; key?: string }

export interface Pipeline {
  name: string;
  query: string;
  /** duration such as `5s`, as the others */
  late?: string;
  outOfOrder?: string;
  early?: string;
  onLate?: 'adjust' | 'drop' | 'side_output' | 'accept';
  onOutOfOrder?: 'adjust' | 'drop' | 'side_output' | 'accept';
  onEarly?: 'side_output' | 'drop' | 'clamp';
  grace?: string;
  key?: string;
  arrival?: 'record' | 'read';
  id?: string;
  /** topics of names that the query reads */
  inputs?: Record<string, string>;
  /** topics of names that it writes */
  outputs?: Record<string, string>;
  /** topic that is read */
  source?: string;
  into?: string[];
  state: 'starting' | 'running' | 'waiting' | 'suspended';
  cause?: string;
  /** warnings about the query and its records, and what was skipped */
  remarks?: string[];
  /** records that were not read because the pipeline was suspended; the sum over the partitions */
  skipped?: number;
  /** only in the answer of PUT: where the pipeline begins to read each source */
  starts?: { source: string; at: 'present' | 'oldest' | 'position' | 'continue' | 'unknown'; text: string }[];
  partitions?: {
    /** topic */
    source?: string;
    partition: number;
    /** next to read */
    offset: number;
    /** records */
    lag: number;
    watermark?: string;
    openWindows: number;
    keys: number;
    late: number;
    deadLetters: number;
    keyMismatch: number;
    /** first offset that the pipeline reads */
    startOffset?: number;
    skipped?: number;
  }[];
}
export interface Explanation { text: string; detail?: unknown }

export interface LogRecord {
  topic: string;
  partition: number;
  offset: number;
  timestamp: string;
  key: string | null;
  keyEncoding?: 'base64';
  value: unknown;
  /** of a value that is not JSON */
  encoding?: 'text' | 'base64';
  headers?: Record<string, string>;
}

export interface Route {
  name: string;
  source?: string;
  condition?: string;
  /** `events`, `topic:NAME`, `webhook:NAME` */
  endpoints: string[];
  enabled?: boolean;
  /** messages since the node started */
  matched?: number;
}
export interface Enrichment { key: string; value: string; endpoints: string[] }

export interface Webhook {
  name: string;
  url: string;
  /** it has an authorization */
  authorized?: boolean;
  state?: 'delivering' | 'retrying' | 'idle';
  cause?: string;
  /** messages that wait */
  lag?: number;
  delivered?: number;
  deadLetters?: number;
}

export interface WebhookInput {
  name: string;
  url: string;
  /** value of the header Authorization; never given back */
  authorization?: string;
}

export interface Routing {
  fallback: boolean;
  routes: Route[];
  enrichments: Enrichment[];
  webhooks: Webhook[];
  endpoints: { name: string; copies: number; suspended?: boolean; cause?: string; waiting?: number; oldest?: string }[];
  /** by what became of them */
  messages: Record<string, number>;
}
export interface RoutingChange { fallback?: boolean; routes?: Route[]; enrichments?: Enrichment[]; webhooks?: WebhookInput[] }

export interface RoutingTest {
  source?: string;
  deviceId: string;
  moduleId?: string;
  properties?: Record<string, string>;
  systemProperties?: Record<string, string>;
  body?: string;
  /** is tried alone */
  route?: Route;
}

export interface RoutingVerdict {
  result: string;
  routes: { name: string; matched: boolean; reason: string; endpoints: string[] }[];
  copies: { topic: string; headers: Record<string, string> }[];
}

export interface ImportRecord {
  id: string;
  moduleId?: string;
  managedBy?: string | null;
  eTag?: string;
  /** `create`, `createOrUpdate`, `update`, `updateTwin` or `delete`, some with `IfMatchETag` */
  importMode?: string;
  status?: 'enabled' | 'disabled';
  statusReason?: string | null;
  authentication?: Authentication;
  twinETag?: string;
  tags?: JSONObject;
  properties?: { desired?: JSONObject; reported?: JSONObject };
  capabilities?: Capabilities;
  deviceScope?: string;
  parentScopes?: string[];
}

export interface ImportReport {
  imported: number;
  unchanged: number;
  failed: number;
  refused: RefusedLine[];
  /** number of the line after the last one read */
  next: number;
}
export interface RefusedLine { line: number; deviceId?: string; status: number; number: number; code: string; message: string }

export interface StoppedImport {
  error: {
    code: string;
    message: string;
    /** finds the cause in the node's log */
    trackingId: string;
  };
  imported: number;
  unchanged: number;
  failed: number;
  refused: RefusedLine[];
  /** number of the line after the last one read */
  next: number;
}

export interface Twin {
  deviceId: string;
  moduleId?: string;
  etag: string;
  deviceEtag?: string;
  status?: 'enabled' | 'disabled';
  statusReason?: string;
  /** time in UTC without a zone; year 1: never */
  statusUpdateTime?: string;
  connectionState?: 'Connected' | 'Disconnected';
  /** time in UTC without a zone; year 1: never */
  lastActivityTime?: string;
  cloudToDeviceMessageCount?: number;
  authenticationType?: string;
  x509Thumbprint?: { primaryThumbprint?: string | null; secondaryThumbprint?: string | null };
  modelId?: string;
  version: number;
  tags: JSONObject;
  properties: { desired: JSONObject; reported: JSONObject };
  capabilities?: Capabilities;
  deviceScope?: string;
  parentScopes?: string[];
  configurations?: JSONObject;
}
export interface TwinPatch { tags?: JSONObject | null; properties?: { desired?: JSONObject | null } }

export interface TwinChange {
  time: string;
  partition: number;
  offset: number;
  kind: string;
  actor?: string;
  credential?: string;
  address?: string;
  requestId?: string;
  change?: unknown;
  /** why the change was refused */
  refused?: string;
  /** versions after the change; absent after a deletion */
  version?: number;
  desiredVersion?: number;
  reportedVersion?: number;
}

export interface Index {
  path: string;
  /** what it is there for */
  by: ('operator' | 'configurations' | 'queries')[];
  ready: boolean;
  /** in which it is used */
  partitions: number;
}
