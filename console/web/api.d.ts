// Code generated from api/openapi by `make docs`. DO NOT EDIT.

export type JSONObject = { [name: string]: any };
export type Permission = components["schemas"]["Permission"];
export type Policy = components["schemas"]["Policy"];
export type IPFilter = components["schemas"]["IPFilter"];
export type AuditLine = components["schemas"]["AuditLine"];
export type RequestOutcome = components["schemas"]["RequestOutcome"];
export type AuditNext = components["schemas"]["AuditNext"];
export type ActorKey = components["schemas"]["ActorKey"];
export type ActorKeyInput = components["schemas"]["ActorKeyInput"];
export type ActorPage = components["schemas"]["ActorPage"];
export type DeviceActors = components["schemas"]["DeviceActors"];
export type ActorLogLine = components["schemas"]["ActorLogLine"];
export type AlarmSeverity = components["schemas"]["AlarmSeverity"];
export type AlarmState = components["schemas"]["AlarmState"];
export type AlarmRule = components["schemas"]["AlarmRule"];
export type AlarmRuleStatus = components["schemas"]["AlarmRuleStatus"];
export type AlarmCoverage = components["schemas"]["AlarmCoverage"];
export type AppliedAlarmRule = components["schemas"]["AppliedAlarmRule"];
export type AlarmField = components["schemas"]["AlarmField"];
export type AlarmNotification = components["schemas"]["AlarmNotification"];
export type Alarm = components["schemas"]["Alarm"];
export type AlarmEvent = components["schemas"]["AlarmEvent"];
export type AlarmSummary = components["schemas"]["AlarmSummary"];
export type AlarmTopic = components["schemas"]["AlarmTopic"];
export type TriedAlarmRule = components["schemas"]["TriedAlarmRule"];
export type BackupRequest = components["schemas"]["BackupRequest"];
export type ExactBackup = components["schemas"]["ExactBackup"];
export type BackupStatus = components["schemas"]["BackupStatus"];
export type CampaignStatus = components["schemas"]["CampaignStatus"];
export type CampaignRowStatus = components["schemas"]["CampaignRowStatus"];
export type CampaignRequest = components["schemas"]["CampaignRequest"];
export type CampaignPlan = components["schemas"]["CampaignPlan"];
export type CampaignPlanStage = components["schemas"]["CampaignPlanStage"];
export type CampaignStage = components["schemas"]["CampaignStage"];
export type CampaignCounts = components["schemas"]["CampaignCounts"];
export type Campaign = components["schemas"]["Campaign"];
export type CampaignRow = components["schemas"]["CampaignRow"];
export type DeviceOffer = components["schemas"]["DeviceOffer"];
export type NewDeviceCA = components["schemas"]["NewDeviceCA"];
export type DeviceCAs = components["schemas"]["DeviceCAs"];
export type DeviceCA = components["schemas"]["DeviceCA"];
export type CertificateHolder = components["schemas"]["CertificateHolder"];
export type HeldCertificate = components["schemas"]["HeldCertificate"];
export type DeviceChart = components["schemas"]["DeviceChart"];
export type ChartField = components["schemas"]["ChartField"];
export type ChartMessage = components["schemas"]["ChartMessage"];
export type Command = components["schemas"]["Command"];
export type QueuedCommand = components["schemas"]["QueuedCommand"];
export type CorrectionRequest = components["schemas"]["CorrectionRequest"];
export type Correction = components["schemas"]["Correction"];
export type CorrectionList = components["schemas"]["CorrectionList"];
export type CorrectionResult = components["schemas"]["CorrectionResult"];
export type TagBackdating = components["schemas"]["TagBackdating"];
export type TagPeriods = components["schemas"]["TagPeriods"];
export type TagPeriod = components["schemas"]["TagPeriod"];
export type DashboardList = components["schemas"]["DashboardList"];
export type DashboardPicture = components["schemas"]["DashboardPicture"];
export type DashboardSummary = components["schemas"]["DashboardSummary"];
export type Dashboard = components["schemas"]["Dashboard"];
export type DashboardVariable = components["schemas"]["DashboardVariable"];
export type DashboardPanel = components["schemas"]["DashboardPanel"];
export type DashboardThreshold = components["schemas"]["DashboardThreshold"];
export type DashboardDataRequest = components["schemas"]["DashboardDataRequest"];
export type DashboardPreviewRequest = components["schemas"]["DashboardPreviewRequest"];
export type DashboardData = components["schemas"]["DashboardData"];
export type DashboardVariableData = components["schemas"]["DashboardVariableData"];
export type DashboardPanelData = components["schemas"]["DashboardPanelData"];
export type DashboardResult = components["schemas"]["DashboardResult"];
export type LatestValues = components["schemas"]["LatestValues"];
export type Device = components["schemas"]["Device"];
export type DeviceCertificate = components["schemas"]["DeviceCertificate"];
export type DeviceInput = components["schemas"]["DeviceInput"];
export type DeviceOrigin = components["schemas"]["DeviceOrigin"];
export type Module = components["schemas"]["Module"];
export type ModuleInput = components["schemas"]["ModuleInput"];
export type Error = components["schemas"]["Error"];
export type Authentication = components["schemas"]["Authentication"];
export type Capabilities = components["schemas"]["Capabilities"];
export type MethodCall = components["schemas"]["MethodCall"];
export type EdgeDeployed = components["schemas"]["EdgeDeployed"];
export type EdgeStatus = components["schemas"]["EdgeStatus"];
export type EdgeModule = components["schemas"]["EdgeModule"];
export type EdgeCheck = components["schemas"]["EdgeCheck"];
export type MetricsOverTime = components["schemas"]["MetricsOverTime"];
export type RefusedSignIn = components["schemas"]["RefusedSignIn"];
export type FigureName = components["schemas"]["FigureName"];
export type File = components["schemas"]["File"];
export type Job = components["schemas"]["Job"];
export type JobInput = components["schemas"]["JobInput"];
export type JobMessage = components["schemas"]["JobMessage"];
export type Configuration = components["schemas"]["Configuration"];
export type ConfigurationInput = components["schemas"]["ConfigurationInput"];
export type Metrics = components["schemas"]["Metrics"];
export type HistoryStatus = components["schemas"]["HistoryStatus"];
export type HistorySource = components["schemas"]["HistorySource"];
export type HistoryImport = components["schemas"]["HistoryImport"];
export type HistoryImportReading = components["schemas"]["HistoryImportReading"];
export type HistoryImported = components["schemas"]["HistoryImported"];
export type HistoryFileImported = components["schemas"]["HistoryFileImported"];
export type HistoryImportListed = components["schemas"]["HistoryImportListed"];
export type HistoryImportList = components["schemas"]["HistoryImportList"];
export type HistoryImportUndone = components["schemas"]["HistoryImportUndone"];
export type HistoryDeleted = components["schemas"]["HistoryDeleted"];
export type HistoryRestoreRequest = components["schemas"]["HistoryRestoreRequest"];
export type HistoryRestored = components["schemas"]["HistoryRestored"];
export type HistoryLostFile = components["schemas"]["HistoryLostFile"];
export type HistoryAsideDeleted = components["schemas"]["HistoryAsideDeleted"];
export type HistoryProblem = components["schemas"]["HistoryProblem"];
export type LinkedHub = components["schemas"]["LinkedHub"];
export type LinkedHubChange = components["schemas"]["LinkedHubChange"];
export type PersonLabel = components["schemas"]["PersonLabel"];
export type StartedLogin = components["schemas"]["StartedLogin"];
export type FinishedLogin = components["schemas"]["FinishedLogin"];
export type MQTTLogin = components["schemas"]["MQTTLogin"];
export type MQTTLoginList = components["schemas"]["MQTTLoginList"];
export type MQTTLoginChanges = components["schemas"]["MQTTLoginChanges"];
export type MQTTRuleRequest = components["schemas"]["MQTTRuleRequest"];
export type MQTTRule = components["schemas"]["MQTTRule"];
export type MQTTRuleList = components["schemas"]["MQTTRuleList"];
export type MQTTRights = components["schemas"]["MQTTRights"];
export type MQTTDecision = components["schemas"]["MQTTDecision"];
export type MQTTStatus = components["schemas"]["MQTTStatus"];
export type MQTTUsage = components["schemas"]["MQTTUsage"];
export type MQTTClients = components["schemas"]["MQTTClients"];
export type MQTTClient = components["schemas"]["MQTTClient"];
export type MQTTPublisher = components["schemas"]["MQTTPublisher"];
export type MQTTMessage = components["schemas"]["MQTTMessage"];
export type MQTTTopic = components["schemas"]["MQTTTopic"];
export type MQTTTopics = components["schemas"]["MQTTTopics"];
export type MQTTMessages = components["schemas"]["MQTTMessages"];
export type MQTTPublication = components["schemas"]["MQTTPublication"];
export type MQTTCleared = components["schemas"]["MQTTCleared"];
export type Health = components["schemas"]["Health"];
export type State = components["schemas"]["State"];
export type AbsentNode = components["schemas"]["AbsentNode"];
export type Status = components["schemas"]["Status"];
export type Bridge = components["schemas"]["Bridge"];
export type Cluster = components["schemas"]["Cluster"];
export type ResultWarning = components["schemas"]["ResultWarning"];
export type DoubtfulPeriod = components["schemas"]["DoubtfulPeriod"];
export type SoFar = components["schemas"]["SoFar"];
export type HistoryMessage = components["schemas"]["HistoryMessage"];
export type HistoryReading = components["schemas"]["HistoryReading"];
export type SqlRequest = components["schemas"]["SqlRequest"];
export type SqlResult = components["schemas"]["SqlResult"];
export type SqlTable = components["schemas"]["SqlTable"];
export type SqlPeriod = components["schemas"]["SqlPeriod"];
export type SqlSummary = components["schemas"]["SqlSummary"];
export type ExportStatus = components["schemas"]["ExportStatus"];
export type Problem = components["schemas"]["Problem"];
export type PipelineInput = components["schemas"]["PipelineInput"];
export type Trial = components["schemas"]["Trial"];
export type Refusal = components["schemas"]["Refusal"];
export type Pipeline = components["schemas"]["Pipeline"];
export type PipelineCheck = components["schemas"]["PipelineCheck"];
export type PipelineWarning = components["schemas"]["PipelineWarning"];
export type SourceFields = components["schemas"]["SourceFields"];
export type SourceField = components["schemas"]["SourceField"];
export type PipelineTime = components["schemas"]["PipelineTime"];
export type TimeWindow = components["schemas"]["TimeWindow"];
export type Explanation = components["schemas"]["Explanation"];
export type PipelineGraph = components["schemas"]["PipelineGraph"];
export type PipelineStage = components["schemas"]["PipelineStage"];
export type PoolList = components["schemas"]["PoolList"];
export type Pool = components["schemas"]["Pool"];
export type PoolHolder = components["schemas"]["PoolHolder"];
export type ProblemList = components["schemas"]["ProblemList"];
export type ListedProblem = components["schemas"]["ListedProblem"];
export type Provisioning = components["schemas"]["Provisioning"];
export type Enrollment = components["schemas"]["Enrollment"];
export type EnrollmentGroup = components["schemas"]["EnrollmentGroup"];
export type Attestation = components["schemas"]["Attestation"];
export type EnrolledCertificates = components["schemas"]["EnrolledCertificates"];
export type EnrolledCertificate = components["schemas"]["EnrolledCertificate"];
export type InitialTwin = components["schemas"]["InitialTwin"];
export type ReprovisionPolicy = components["schemas"]["ReprovisionPolicy"];
export type CustomAllocation = components["schemas"]["CustomAllocation"];
export type Registration = components["schemas"]["Registration"];
export type EnrollmentBulkMode = components["schemas"]["EnrollmentBulkMode"];
export type EnrollmentBulkResult = components["schemas"]["EnrollmentBulkResult"];
export type DeclaredReferences = components["schemas"]["DeclaredReferences"];
export type Reference = components["schemas"]["Reference"];
export type Repair = components["schemas"]["Repair"];
export type ColumnTotal = components["schemas"]["ColumnTotal"];
export type DoubtfulWindows = components["schemas"]["DoubtfulWindows"];
export type KeptRows = components["schemas"]["KeptRows"];
export type RepairStatus = components["schemas"]["RepairStatus"];
export type ResourceKind = components["schemas"]["ResourceKind"];
export type ResourceRef = components["schemas"]["ResourceRef"];
export type ResourceLink = components["schemas"]["ResourceLink"];
export type ResourceUse = components["schemas"]["ResourceUse"];
export type Resource = components["schemas"]["Resource"];
export type Effects = components["schemas"]["Effects"];
export type Effect = components["schemas"]["Effect"];
export type Route = components["schemas"]["Route"];
export type Enrichment = components["schemas"]["Enrichment"];
export type Webhook = components["schemas"]["Webhook"];
export type WebhookInput = components["schemas"]["WebhookInput"];
export type Routing = components["schemas"]["Routing"];
export type RoutingChange = components["schemas"]["RoutingChange"];
export type RoutingTest = components["schemas"]["RoutingTest"];
export type RoutingVerdict = components["schemas"]["RoutingVerdict"];
export type SchemaRegistry = components["schemas"]["SchemaRegistry"];
export type SensorRule = components["schemas"]["SensorRule"];
export type SensorRuleStatus = components["schemas"]["SensorRuleStatus"];
export type SensorOutcome = components["schemas"]["SensorOutcome"];
export type SensorAssignment = components["schemas"]["SensorAssignment"];
export type SensorReport = components["schemas"]["SensorReport"];
export type SensorPresets = components["schemas"]["SensorPresets"];
export type SensorList = components["schemas"]["SensorList"];
export type SensorChange = components["schemas"]["SensorChange"];
export type DeviceSensors = components["schemas"]["DeviceSensors"];
export type TopicSeries = components["schemas"]["TopicSeries"];
export type SeriesPoint = components["schemas"]["SeriesPoint"];
export type SeriesRow = components["schemas"]["SeriesRow"];
export type SignInCode = components["schemas"]["SignInCode"];
export type NewSession = components["schemas"]["NewSession"];
export type Session = components["schemas"]["Session"];
export type SinkDefinition = components["schemas"]["SinkDefinition"];
export type Sink = components["schemas"]["Sink"];
export type SinkRetry = components["schemas"]["SinkRetry"];
export type TestedSink = components["schemas"]["TestedSink"];
export type AppliedSink = components["schemas"]["AppliedSink"];
export type SqlQueryList = components["schemas"]["SqlQueryList"];
export type SqlQuery = components["schemas"]["SqlQuery"];
export type Follow = components["schemas"]["Follow"];
export type StatusEvent = components["schemas"]["StatusEvent"];
export type MetricsEvent = components["schemas"]["MetricsEvent"];
export type Topic = components["schemas"]["Topic"];
export type Traffic = components["schemas"]["Traffic"];
export type Skipped = components["schemas"]["Skipped"];
export type Record = components["schemas"]["Record"];
export type TopicSettings = components["schemas"]["TopicSettings"];
export type TopicDetail = components["schemas"]["TopicDetail"];
export type TopicConnection = components["schemas"]["TopicConnection"];
export type ImportRecord = components["schemas"]["ImportRecord"];
export type DeviceSheet = components["schemas"]["DeviceSheet"];
export type DeviceSheetRow = components["schemas"]["DeviceSheetRow"];
export type ImportReport = components["schemas"]["ImportReport"];
export type RefusedLine = components["schemas"]["RefusedLine"];
export type StoppedImport = components["schemas"]["StoppedImport"];
export type Twin = components["schemas"]["Twin"];
export type TwinPatch = components["schemas"]["TwinPatch"];
export type TwinChange = components["schemas"]["TwinChange"];
export type Index = components["schemas"]["Index"];
export type WritableField = components["schemas"]["WritableField"];
export type TypeField = components["schemas"]["TypeField"];
export type TypeDriver = components["schemas"]["TypeDriver"];
export type TypeDefinition = components["schemas"]["TypeDefinition"];
export type TypeSummary = components["schemas"]["TypeSummary"];
export type TypeDetails = components["schemas"]["TypeDetails"];
export type TypeReread = components["schemas"]["TypeReread"];
export type TypeUsage = components["schemas"]["TypeUsage"];
export type DeviceClock = components["schemas"]["DeviceClock"];
export type TypeProblemKind = components["schemas"]["TypeProblemKind"];
export type TypeApplied = components["schemas"]["TypeApplied"];
export type TypeSample = components["schemas"]["TypeSample"];
export type TypePreview = components["schemas"]["TypePreview"];
export type TypeResult = components["schemas"]["TypeResult"];
export type UpdateList = components["schemas"]["UpdateList"];
export type UpdateImage = components["schemas"]["UpdateImage"];
export type UserSession = components["schemas"]["UserSession"];
export type Role = components["schemas"]["Role"];
export type TopicPatterns = components["schemas"]["TopicPatterns"];
export type GroupTopics = components["schemas"]["GroupTopics"];
export type WritableTags = components["schemas"]["WritableTags"];
export type DeviceGroup = components["schemas"]["DeviceGroup"];
export type User = components["schemas"]["User"];

export interface components {
    schemas: {
        /** @enum {unknown} */
        Permission: "RegistryRead" | "RegistryWrite" | "ServiceConnect" | "DeviceConnect";
        Policy: {
            name: string;
            permissions: components["schemas"]["Permission"][];
        };
        IPFilter: {
            /** @description Rules from the node's configuration. They are checked before `rules`. */
            configured: string[];
            rules: string[];
        };
        AuditLine: {
            /** Format: date-time */
            time: string;
            kind: string;
            /** @description The device ID, or the name of the setting that was changed. */
            object: string;
            module?: string;
            actor: string;
            credential: string;
            address: string;
            requestId: string;
            partition: number;
            offset: number;
            detail?: unknown;
            outcome: components["schemas"]["RequestOutcome"];
            /** @description Why the hub refused the request. */
            refused?: string;
        };
        /**
         * @description Whether the hub accepted the request. A refused request changed nothing.
         * @enum {unknown}
         */
        RequestOutcome: "accepted" | "refused" | "unknown";
        AuditNext: {
            /** @description Send this value as `after` to get the next page. */
            next: string;
            /** @description Send this value as `since` to get the next page. */
            since: string;
        };
        ActorKey: {
            actor: string;
            /** @description The value of PARTITION BY, or an array of several values. */
            key: unknown;
            state: JSONObject;
            /** @description The indexes of the key's values that are datetimes rather than strings. */
            datetimes?: number[];
            /** @description When each timer fires, by its name. */
            timers: {
                [key: string]: string;
            };
        };
        ActorKeyInput: {
            /** @description Required if the pipeline has several actors. */
            actor?: string;
            /** @description The value of PARTITION BY, or an array of several values. */
            key: unknown;
            /** @description The indexes of the key's values that are datetimes rather than strings. */
            datetimes?: number[];
            state: JSONObject;
            timers?: {
                [key: string]: string;
            };
        };
        ActorPage: {
            keys: components["schemas"]["ActorKey"][];
            /** @description Absent on the last page. */
            next?: string;
        };
        DeviceActors: {
            pipeline: string;
            keys: components["schemas"]["ActorKey"][];
            /** @description The pipeline has more keys of this device. */
            truncated?: boolean;
            /** @description The state cannot be read now, for example because the pipeline is starting. */
            unavailable?: boolean;
        };
        ActorLogLine: {
            actor: string;
            /** @description The key as JSON text. */
            key: string;
            /** Format: date-time */
            time: string;
            text: string;
        };
        /**
         * @description How urgent an alarm is. The default of a rule is `warning`.
         * @enum {string}
         */
        AlarmSeverity: "critical" | "major" | "minor" | "warning" | "info";
        /** @enum {string} */
        AlarmState: "raised" | "acknowledged" | "cleared";
        /** @description A rule has either `when` or `silent`. */
        AlarmRule: {
            /** @description The name of the rule. When you apply a rule, it must be absent or equal to the name in the path. */
            name?: string;
            /** @description SQL condition that raises the alarm. */
            when?: string;
            /** @description SQL condition that clears the alarm (default: `when` is false). */
            clear?: string;
            /** @description How long `when` must hold before the alarm is raised, such as 5m. */
            for?: string;
            /** @description A field that a message lacks has the device's last value, if that value is at most this old, such as `1h` or `forever`. */
            remember?: string;
            /** @description Also raise the alarm when a device has given `when` no usable value for this long, such as 15m. */
            noData?: string;
            /** @description How long the clearing condition must hold before the alarm is cleared, such as 5m. */
            clearFor?: string;
            /** @description Also clear the alarm when no message has met `when` for this long, such as 10m. */
            clearAfter?: string;
            /** @description Raise the alarm when a device has sent nothing for this long, such as 10m. */
            silent?: string;
            severity?: components["schemas"]["AlarmSeverity"];
            /** @description Device query condition that selects the devices (default: all devices). */
            devices?: string;
            /** @description Topic whose rows the rule reads (default: the messages of devices). */
            topic?: string;
            /** @description Field or SQL expression for whose values the rule has one alarm each (default: deviceId). */
            key?: string;
            /** @description Field or SQL expression that holds the event time of a message (default: the arrival time). */
            timestampBy?: string;
            /** @description How long a rule with event times waits for messages that arrive out of order. */
            outOfOrder?: string;
            /** @description The alarm sinks that deliver the rule's events. */
            notify?: string[];
            /** @description Repeat the notification at this interval until somebody acknowledges the alarm, such as 1h. */
            remind?: string;
            /** @description A duration and another alarm sink, which is notified if nobody has acknowledged the alarm by then, such as `30m=manager`. */
            escalate?: string;
            /** @description What the alarm means and what to do about it. */
            description?: string;
        };
        AlarmRuleStatus: {
            /** @description The name of the rule. */
            name: string;
            /** @description SQL condition that raises the alarm. */
            when?: string;
            /** @description SQL condition that clears the alarm (default: `when` is false). */
            clear?: string;
            /** @description How long `when` must hold before the alarm is raised, such as 5m. */
            for?: string;
            /** @description A field that a message lacks has the device's last value, if that value is at most this old, such as `1h` or `forever`. */
            remember?: string;
            /** @description Also raise the alarm when a device has given `when` no usable value for this long, such as 15m. */
            noData?: string;
            /** @description How long the clearing condition must hold before the alarm is cleared, such as 5m. */
            clearFor?: string;
            /** @description Also clear the alarm when no message has met `when` for this long, such as 10m. */
            clearAfter?: string;
            /** @description Raise the alarm when a device has sent nothing for this long, such as 10m. */
            silent?: string;
            severity: components["schemas"]["AlarmSeverity"];
            /** @description Device query condition that selects the devices (default: all devices). */
            devices?: string;
            /** @description Topic whose rows the rule reads (default: the messages of devices). */
            topic?: string;
            /** @description Field or SQL expression for whose values the rule has one alarm each (default: deviceId). */
            key?: string;
            /** @description Field or SQL expression that holds the event time of a message (default: the arrival time). */
            timestampBy?: string;
            /** @description How long a rule with event times waits for messages that arrive out of order. */
            outOfOrder?: string;
            /** @description The alarm sinks that deliver the rule's events. */
            notify?: string[];
            /** @description Repeat the notification at this interval until somebody acknowledges the alarm, such as 1h. */
            remind?: string;
            /** @description A duration and another alarm sink, which is notified if nobody has acknowledged the alarm by then, such as `30m=manager`. */
            escalate?: string;
            /** @description What the alarm means and what to do about it. */
            description?: string;
            /**
             * Format: date-time
             * @description When the rule was first applied.
             */
            created: string;
            /**
             * Format: date-time
             * @description When this version of the rule was applied.
             */
            applied: string;
            /** @description The number of active alarms. */
            active: number;
            /** @description The number of active alarms that nobody has acknowledged. */
            unacknowledged: number;
            /** @description The number of alarms that are flapping. */
            flapping: number;
            /** @description The number of keys that are waiting for `for` to pass. */
            pending: number;
            /**
             * Format: date-time
             * @description When the rule's mute ends. It is omitted if the rule is not muted.
             */
            mutedUntil?: string;
            /** @description The number of messages that the rule has skipped since the alarm engine started. */
            skipped: number;
            /** @description Why the rule does not work, why one of its sinks does not deliver, or why the rule has last skipped a message. */
            problem?: string;
            /** @description The causes behind `problem` that are the rule's own. */
            problems?: components["schemas"]["Problem"][];
            coverage?: components["schemas"]["AlarmCoverage"];
            /** @description The fields of messages that the conditions read. The list of rules omits them. */
            fields?: components["schemas"]["AlarmField"][];
        };
        /** @description For how many devices, or keys, a rule has usable values. It is omitted if `when` reads no messages, or if the counts are unknown. */
        AlarmCoverage: {
            /** @description The number of enabled devices that the rule selects, or of keys that it has seen. */
            devices: number;
            /** @description The number of those that give the rule usable values. */
            usable: number;
            /** @description The number of those that have lost their values. The rest have not sent the rule's fields yet. */
            lost: number;
            /** @description Up to 20 of the lost devices, the newest loss first. */
            lostDevices: {
                /** @description The device ID, or the value of the rule's `key`. */
                key: string;
                /** Format: date-time */
                since: string;
                /** @enum {string} */
                reason: "unfit" | "missing" | "silent";
            }[];
            /** @description Devices have lost their values, and no device has usable values. This does not affect the node's health. */
            blind: boolean;
            /** @description The hub is still counting, or has no memory to count all devices. */
            partial?: boolean;
        };
        AppliedAlarmRule: {
            effects?: components["schemas"]["Effects"];
            rule: components["schemas"]["AlarmRule"];
            /** @enum {string} */
            result: "created" | "updated" | "unchanged";
            /** @description The options in which the rule differs from the rule that it replaces. */
            changes: {
                /** @description The name of the option, such as `when`. */
                option: string;
                /** @description The earlier value, which is empty if the option was not set. */
                from: string;
                /** @description The new value, which is empty if the option was removed. */
                to: string;
            }[];
            warnings: string[];
            /**
             * Format: date-time
             * @description When the mute that the request asked for ends.
             */
            mutedUntil?: string;
            /** @description The fields of messages that the conditions read. */
            fields?: components["schemas"]["AlarmField"][];
        };
        AlarmField: {
            /** @description The field's name in the `values` of an alarm. */
            name: string;
            /** @description The names of the objects around the field, and then its own name. */
            path: string[];
        };
        /** @description A sink's destination has accepted a message about the alarm. */
        AlarmNotification: {
            /** @description The name of the sink. It is omitted for a user who is limited to some devices. */
            sink?: string;
            /** @enum {string} */
            kind: "raised" | "acknowledged" | "cleared" | "escalation" | "reminder";
            /**
             * Format: date-time
             * @description When the message was accepted. For reminders, the time of the newest.
             */
            time: string;
            /** @description The number of reminders. It is omitted for the other kinds. */
            count?: number;
        };
        Alarm: {
            /** @description The name of the rule. */
            rule: string;
            /** @description The device ID, or the value of the rule's `key`. */
            key: string;
            /** @description The device whose message raised the alarm. */
            deviceId?: string;
            /** @description The tag `label` of that device. Only the list of alarms has it, and only for a user who may read twins. */
            label?: string;
            severity: components["schemas"]["AlarmSeverity"];
            state: components["schemas"]["AlarmState"];
            /**
             * Format: date-time
             * @description When the alarm was last raised.
             */
            since: string;
            acknowledged: boolean;
            /** Format: date-time */
            acknowledgedAt?: string;
            acknowledgedBy?: string;
            /** @description The note of the acknowledgement. */
            note?: string;
            /** Format: date-time */
            clearedAt?: string;
            /** @description The user who has cleared the alarm by hand. */
            clearedBy?: string;
            /** @description The note of that user. */
            clearNote?: string;
            /** @description The alarm or its rule is muted. */
            muted: boolean;
            /** Format: date-time */
            mutedUntil?: string;
            /** @description The alarm was raised at least 5 times within the last hour. */
            flapping: boolean;
            /** @description The values that raised the alarm. */
            values: {
                [key: string]: unknown;
            };
            /** @description The values of the newest message since the raise, while the alarm is active. A value is null if its reading was unfit. */
            present?: {
                [key: string]: unknown;
            };
            /**
             * Format: date-time
             * @description The time of that message, in the rule's time.
             */
            presentAt?: string;
            /**
             * @description Present if the alarm was raised because of `noData`.
             * @enum {string}
             */
            reason?: "no-data";
            /** @description Who was told when, the oldest first. Only a list with `exactKey` has them. */
            notifications?: components["schemas"]["AlarmNotification"][];
        };
        /** @description One change of an alarm, which is one row of the topic of alarm events. */
        AlarmEvent: {
            /** @description The name of the rule. */
            rule: string;
            /** @description The device ID, or the value of the rule's `key`. */
            key: string;
            deviceId: string | null;
            /**
             * Format: date-time
             * @description When the change happened, in the rule's time.
             */
            time: string;
            state: components["schemas"]["AlarmState"];
            severity: components["schemas"]["AlarmSeverity"];
            /** @description The alarm or its rule was muted, so alarm sinks skip the event. */
            muted: boolean;
            flapping: boolean;
            /**
             * Format: date-time
             * @description When the alarm was raised.
             */
            since: string;
            /** @description The values of the message that cleared the alarm, or else the values that raised it. */
            values: {
                [key: string]: unknown;
            };
            /** @description The user who acknowledged the alarm. */
            acknowledgedBy?: string;
            /** @description The user who cleared the alarm by hand. */
            clearedBy?: string;
            /** @description The note of the user who acknowledged or cleared the alarm. */
            note?: string;
            /**
             * @description Why the alarm was raised (`no-data`) or cleared without a message.
             * @enum {string}
             */
            reason?: "no-data" | "device-deleted" | "device-disabled" | "device-not-selected" | "rule-deleted" | "rule-changed" | "manual" | "timed-out";
            /** @description The rule's alarm sinks at that time. */
            notify?: string[];
            /** @description The alarm is about missing data. Unlike `reason`, this also marks the event that clears the alarm. */
            noData?: boolean;
            /** @description The rule's description at that time, or a fixed text with `noData`. */
            description?: string;
        };
        AlarmSummary: {
            /** @description The number of active alarms. */
            active: number;
            /** @description The number of active alarms that nobody has acknowledged. */
            unacknowledged: number;
            /** @description The number of active alarms that are muted. */
            muted: number;
            /** @description The number of alarms that are flapping. */
            flapping: number;
            /** @description The number of active alarms for each severity that has any. */
            bySeverity: {
                [key: string]: number;
            };
            /** @description The rules that have no usable values from any device. */
            blind?: string[];
            /** @description Why the counts may be incomplete or out of date. */
            problem?: string;
        };
        AlarmTopic: {
            /** @description The topic of alarm events. */
            topic: string;
        };
        TriedAlarmRule: {
            /**
             * Format: date-time
             * @description When the rule was taken to be applied. If the history lacks the start of the range, a rule with `silent` starts at the first record.
             */
            from: string;
            /**
             * Format: date-time
             * @description The end of the range, which is never in the future.
             */
            to: string;
            /** @description The number of messages or rows that were read. */
            records: number;
            /** @description The earliest events, oldest first: at most 10,000, and fewer if their values are long. */
            events: components["schemas"]["AlarmEvent"][];
            /** @description Whether there were more events than `events` lists. */
            truncated: boolean;
            /** @description How often an alarm was raised. */
            raised: number;
            /** @description How often an alarm was cleared. */
            cleared: number;
            /** @description The number of alarms that were active at the end of the range. */
            active: number;
            /** @description Gaps in the history, probable mistakes in the rule, and records that the rule skipped. */
            warnings: string[];
        };
        BackupRequest: {
            /** @description An existing folder on the node's machine, as an absolute path, or `s3://BUCKET/PREFIX`. The default is `backup.location`. */
            location?: string;
            /** @description Include the hub key. */
            withKey?: boolean;
            /** @description Replaces all `backup.s3` keys of the node. */
            s3?: {
                endpoint?: string;
                region?: string;
                addressing?: string;
                accessKey?: string;
                secretKey?: string;
                sessionToken?: string;
            };
        };
        ExactBackup: {
            /** @description Orders the backups of a location. */
            number: number;
            /**
             * Format: date-time
             * @description The backup has all that the hub had acknowledged by this time.
             */
            created: string;
            hub: string;
            files: number;
            bytes: number;
            scheduled: boolean;
            withKey: boolean;
            /** @description Only for admins. */
            location?: string;
            /** @description The size of the files that the location lacked. */
            addedBytes: number;
            /** @description How long the backup took. */
            seconds: number;
            /** @description What has gone wrong, although the backup can be restored. Only for admins. */
            warning?: string;
            /** @description How many files were damaged or had vanished at the location, and were stored again. */
            replacedFiles?: number;
            /** @description How many files were damaged or missing on the hub. */
            damagedFiles?: number;
            /** @description The most important of those files. */
            damagedFile?: string;
            /** @description The numbers of the earlier backups that remain damaged. */
            damagedBackups?: number[];
        };
        BackupStatus: {
            /** @description Why the node can make no exact backup. */
            off?: string;
            /** @description The hub is a copy from `gemello restore --rehearse`. */
            rehearsal?: boolean;
            /** @description The value of `backup.location`. Only for admins. */
            location?: string;
            /** @description The value of `backup.every`. It is missing without a schedule. */
            every?: string;
            keep?: string;
            last?: components["schemas"]["ExactBackup"];
            /** @description The age of the last good backup at any location. It is missing if there is none. */
            ageSeconds?: number;
            running?: boolean;
            /** @description The error of the last attempt at `backup.location`. */
            failure?: string;
            /** Format: date-time */
            failingSince?: string;
            overdue?: boolean;
            /** @description The node has more than a day of data, but neither a backup nor a schedule. */
            unprotected?: boolean;
        };
        /** @enum {unknown} */
        CampaignStatus: "running" | "paused" | "halted" | "completed" | "cancelled";
        /** @enum {unknown} */
        CampaignRowStatus: "waiting" | "offered" | "installing" | "succeeded" | "failed" | "unreached" | "skipped" | "cancelled";
        CampaignRequest: {
            /** @description The image, as `NAME:VERSION`. */
            update?: string;
            /** @description The condition that selects the devices, such as `tags.site = 'a'`, or `*` for all devices. */
            where: string;
            /** @description A condition that a device's twin must match before its reported success counts, such as `properties.reported.version = '2.0'`. */
            confirm?: string;
            /** @description How many devices, or what share, have had the offer by the end of each stage. The default is `5,10%,100%`. */
            stages?: string;
            /** @description Halt when more than this percentage of the devices that began have failed. The default is 5, and 0 halts at the first failure. */
            haltAbovePercent?: number;
            /** @description The time between stages, such as `30m`. The default is `1h`. */
            wait?: string;
            /** @description A device that is still installing after this time has failed. The default is `2h`. */
            installTime?: string;
            /** @description An offer that is not begun within this time is withdrawn. The default is `7d`. */
            offerTime?: string;
            /** @description The maximum number of offers per second. The default, 0, means no limit. */
            rate?: number;
        };
        CampaignPlan: {
            /** @description The number of devices that match the condition. */
            devices: number;
            stages: components["schemas"]["CampaignPlanStage"][];
            /** @description The number of devices beyond the last stage, which get no offer. */
            leftOut: number;
        };
        CampaignPlanStage: {
            /** @description The number of the stage, from 1. */
            stage: number;
            /** @description The stage as it was written, such as `5` or `10%`. */
            target: string;
            /** @description The number of devices that the stage adds. A stage that adds none is passed over. */
            size: number;
            /** @description The number of devices in this stage and all earlier stages. */
            cumulative: number;
        };
        CampaignStage: {
            /** @description The number of the stage, from 1. */
            stage: number;
            /** @description The stage as it was written, such as `5` or `10%`. */
            target: string;
            /** @description The number of devices that the stage adds. A stage that adds none is passed over. */
            size: number;
            /** @description The number of devices in this stage and all earlier stages. */
            cumulative: number;
            counts: components["schemas"]["CampaignCounts"];
        };
        /** @description The number of devices with each status. */
        CampaignCounts: {
            waiting: number;
            offered: number;
            installing: number;
            succeeded: number;
            failed: number;
            unreached: number;
            skipped: number;
            cancelled: number;
        };
        Campaign: {
            id: string;
            update: {
                name: string;
                version: string;
                size: number;
                sha256: string;
            };
            where: string;
            confirm?: string;
            /** @description The condition of the creator's group of devices, if the creator was limited to one. The campaign reaches no other device. */
            group?: string;
            haltAbovePercent: number;
            wait: string;
            installTime: string;
            offerTime: string;
            /** @description The maximum number of offers per second. 0 means no limit. */
            rate: number;
            status: components["schemas"]["CampaignStatus"];
            /** @description Why the campaign has halted, or why it has completed without an offer. */
            reason?: string;
            /** @description What the campaign is waiting for, such as `2 devices of stage 1 to finish installing`. */
            waitingFor?: string;
            /** @description The number of the current stage, from 1. */
            stage: number;
            /** Format: date-time */
            created: string;
            /** Format: date-time */
            ended?: string;
            /** @description The number of devices that the campaign has picked. It can still grow just after the campaign is created. */
            devices: number;
            counts: components["schemas"]["CampaignCounts"];
            stages: components["schemas"]["CampaignStage"][];
            /** @description The failed devices by reason, with the most frequent reason first. */
            failures: {
                reason: string;
                devices: number;
            }[];
        };
        CampaignRow: {
            deviceId: string;
            status: components["schemas"]["CampaignRowStatus"];
            /** @description The number of the device's stage, from 1. It is omitted for a device beyond the last stage. */
            stage?: number;
            /** @description The `id` of the offer in the device's twin. */
            offerId?: number;
            /** @description The device's last detail, or the hub's reason for the status. */
            detail?: string;
            /** Format: date-time */
            offered?: string;
            /** Format: date-time */
            began?: string;
            /** Format: date-time */
            ended?: string;
        };
        DeviceOffer: {
            /** @description The `id` of the offer in the device's twin. */
            id: number;
            /** @description Empty if the user is limited to a group of devices, and cannot see the campaign. */
            campaign: string;
            name: string;
            version: string;
            status: components["schemas"]["CampaignRowStatus"];
            detail?: string;
        };
        /** @description An intermediate CA of a company's PKI. Without these members, the hub creates a self-signed CA. */
        NewDeviceCA: {
            /** @description The CA's certificate, and optionally its issuers in any order, as PEM. */
            certificate?: string;
            /** @description The CA's private key as PEM without a password, unless `certificate` contains it. The key is never returned. */
            key?: string;
        };
        DeviceCAs: {
            /** @description The issuing CA, and then the retired CAs. */
            cas: components["schemas"]["DeviceCA"][];
            /** @description The URL of the revocation lists of all CAs, as PEM. */
            crl?: string;
            /** @description Numbers of devices. It is missing while some devices are unavailable. */
            counts?: {
                devices: number;
                /** @description Within 30 days. */
                expiring: number;
                expired: number;
                revoked: number;
            };
            warnings?: string[];
        };
        DeviceCA: {
            id: string;
            /** @enum {unknown} */
            state: "issuing" | "retired";
            subject: string;
            issuer: string;
            /** @description SHA-256. */
            thumbprint: string;
            /**
             * Format: date-time
             * @description When the CA or one of its issuers expires.
             */
            notAfter: string;
            imported: boolean;
            /** Format: date-time */
            created: string;
            /** Format: date-time */
            retired?: string;
            /**
             * Format: date-time
             * @description When the last certificate of a retired CA has expired.
             */
            until?: string;
            /** @description The devices that use a certificate of this CA. */
            devices?: number;
            /** @description The URL of the CA's revocation list, as DER. */
            crl?: string;
            /** @description The CA's certificate and its issuers, as PEM. */
            certificate: string;
        };
        CertificateHolder: {
            deviceId: string;
            /**
             * @description A certificate is overdue in the last quarter of its validity, but for at most 30 days.
             * @enum {unknown}
             */
            state: "valid" | "overdue" | "expired" | "disabled" | "revoked";
            certificate?: components["schemas"]["HeldCertificate"];
            /** @description False until the device has signed in with its first certificate. */
            used: boolean;
            /** @description True if a revoked device was deleted. Its ID stays blocked. */
            deleted?: boolean;
            renewal?: components["schemas"]["HeldCertificate"];
            /** Format: date-time */
            revoked?: string;
        };
        HeldCertificate: {
            /** @description SHA-256. */
            thumbprint: string;
            serial: string;
            /** @description The ID of the CA. */
            ca: string;
            /** Format: date-time */
            notAfter: string;
        };
        DeviceChart: {
            /** Format: date-time */
            from: string;
            /** Format: date-time */
            to: string;
            /** @description The length of an interval. */
            stepMs: number;
            /** @description The number of messages in the range. */
            messages: number;
            /** @description Up to 256 numeric fields, in the order of their first appearance. */
            fields: components["schemas"]["ChartField"][];
            /** @description Some fields were left out, because there are too many or their paths are too long. */
            truncated: boolean;
            /** @description The newest 20 messages of the range, newest first. */
            newest: components["schemas"]["ChartMessage"][];
            warnings: components["schemas"]["ResultWarning"][];
        };
        ChartField: {
            /** @description The path of the field, from the outside in. */
            names: string[];
            /** @description Pairs of a time in Unix milliseconds and a value, oldest first. */
            points: number[][];
        };
        ChartMessage: {
            /**
             * Format: date-time
             * @description When the message arrived.
             */
            time: string;
            /**
             * Format: date-time
             * @description Present with `by=measured`: the message's latest time of measurement in the range, which then orders the messages.
             */
            measured?: string;
            /** @description The body, decompressed if it is compressed text. A body of more than 1,000 bytes is cut off with an ellipsis. */
            text: string;
            /** @description True if some values of the body were voided or corrected. */
            corrected?: boolean;
            /**
             * @description Present if the body is not text.
             * @enum {unknown}
             */
            encoding?: "base64";
        };
        Command: {
            body?: string;
            /** @description A binary body, encoded as base64. Use it instead of `body`. */
            bodyBase64?: string;
            messageId?: string;
            correlationId?: string;
            userId?: string;
            contentType?: string;
            contentEncoding?: string;
            /** @enum {unknown} */
            ack?: "none" | "positive" | "negative" | "full";
            /** @description Publish the message on this MQTT topic, to this device alone, once the device has a matching subscription. The hub needs `mqtt.generic`. */
            mqttTopic?: string;
            /** Format: date-time */
            expiry?: string;
            properties?: {
                [key: string]: string;
            };
        };
        QueuedCommand: {
            sequenceNumber: number;
            messageId?: string;
            ack: string;
            /**
             * @description `invisible` means that the message was delivered and the device has not acknowledged it yet.
             * @enum {unknown}
             */
            state: "enqueued" | "invisible";
            /** Format: date-time */
            enqueued: string;
            /** Format: date-time */
            expires: string;
            deliveryCount: number;
            size: number;
            mqttTopic?: string;
            /** @description Why the device does not receive a message with an MQTT topic now. */
            waitReason?: string;
        };
        /** @description Give `from` and `to` to void readings, or `at` and `values` to correct a reading. All times are times of measurement: a UTC date or time, or a time ago such as `1h`. */
        CorrectionRequest: {
            /** @description Void the readings at or after this time. */
            from?: string;
            /** @description Void the readings before this time. */
            to?: string;
            /** @description Void only these fields, such as `energy` or `gps.lat`. The default is whole readings. */
            fields?: string[];
            /** @description The time of the reading to correct. A time without seconds or milliseconds stands for the only reading of that minute or second. */
            at?: string;
            /** @description The right values, by the names of their fields. A value cannot be null. */
            values?: JSONObject;
            /** @description Change only the readings that have these values without any correction, by the names of their fields. */
            where?: JSONObject;
            /** @description Change only the readings of this module. An empty value stands for the device itself. The default is the device and all its modules. */
            module?: string;
            /** @description At most 500 bytes, for the list of corrections and the audit trail. */
            reason?: string;
            /**
             * Format: date-time
             * @description Change only the messages that arrived before this time.
             */
            arrivedBefore?: string;
            /** @description Change nothing, and return status 409, if more messages than this would change. */
            maxMessages?: number;
            /** @description Count the readings, but change nothing. */
            dryRun?: boolean;
        };
        Correction: {
            /** @description It is absent in a dry run. */
            id?: string;
            deviceId: string;
            /** @description Present if the correction is limited to a module. */
            module?: string;
            /** @enum {string} */
            action: "void" | "correct";
            /**
             * Format: date-time
             * @description When the first chosen reading was measured.
             */
            from: string;
            /**
             * Format: date-time
             * @description When the last chosen reading was measured.
             */
            to: string;
            /** @description The voided or corrected fields. It is absent if whole readings are voided. */
            fields?: string[];
            /** @description The corrected values, by the names of their fields. */
            values?: JSONObject;
            /** @description Number of readings that the correction changed when it was made. */
            readings: number;
            /**
             * Format: date-time
             * @description When the correction was made.
             */
            time: string;
            /** @description Who made the correction. */
            by?: string;
            reason?: string;
        };
        CorrectionList: {
            corrections: components["schemas"]["Correction"][];
            /** @description Number of older corrections that did not fit. It is absent if there are none. */
            omitted?: number;
        };
        CorrectionResult: {
            correction: components["schemas"]["Correction"];
            /** @description Number of changed readings. */
            readings: number;
            /** @description Number of the messages that have those readings. It is absent for an undo. */
            messages?: number;
            /** @description The first five changed readings. An undo has none. */
            examples?: {
                /**
                 * Format: date-time
                 * @description The time of measurement.
                 */
                time: string;
                /** @description The reading before the correction. */
                before: unknown;
                /** @description The reading after the correction, or null if the reading is voided. */
                after: unknown;
            }[];
            dryRun?: boolean;
            /** @description Advice about the pipelines that do not follow by themselves. */
            notes?: string[];
        };
        TagBackdating: {
            /** @description A patch with at least one tag. Null removes a tag. */
            tags: JSONObject;
            /** @description The patch holds from this time on: a UTC date or time, or a time ago such as `7d`. The time cannot be in the future. */
            since: string;
            /** @description The patch holds only before this time, and the present tags stay. The time cannot be in the future. */
            until?: string;
        };
        TagPeriods: {
            /** @description In the order of their tags, and then of their times. */
            periods: components["schemas"]["TagPeriod"][];
            /** @description The deleted devices that had the same ID, newest first. A limited user does not get them. */
            earlier?: {
                /**
                 * Format: date-time
                 * @description The readings that were stored before this time have these periods.
                 */
                replaced: string;
                periods: components["schemas"]["TagPeriod"][];
            }[];
            /** @description After a patch: advice about the pipelines that do not follow by themselves. */
            notes?: string[];
        };
        /** @description A time in which a top-level tag had one value. */
        TagPeriod: {
            tag: string;
            /**
             * Format: date-time
             * @description It is absent in a tag's first period.
             */
            since?: string;
            /**
             * Format: date-time
             * @description It is absent in a tag's last period.
             */
            until?: string;
            /** @description Null if the twin had no such tag. It is absent if the value is unknown, because the twin has reached the limit of periods. */
            value?: unknown;
            /** @description True if the value was set afterwards, for at least a part of the period. */
            backdated?: boolean;
        };
        DashboardList: {
            dashboards: components["schemas"]["DashboardSummary"][];
            /** @description Only for users who can change dashboards: the conditions of the hub's limited users, from which an `audience` can be chosen. */
            groups?: string[];
        };
        DashboardPicture: {
            /** @description A PNG or JPEG file in base64. The file has at most 512 KiB, and 4,096 pixels on each side. */
            data: string;
        };
        DashboardSummary: {
            name: string;
            title: string;
            description?: string;
            /** @description The number of panels that the user may read. */
            panels: number;
            /** Format: date-time */
            updated: string;
        };
        Dashboard: {
            /** @description In a request, the name must be absent or equal to the name in the path. */
            name?: string;
            /** @description The default is the name. */
            title?: string;
            description?: string;
            /** @description Which limited users get the dashboard: only `everyone`, only `unlimited` for none, or up to 50 conditions of device groups. Without it, no limited user gets the dashboard. Limited users do not get this member. */
            audience?: string[];
            /** @description The IANA name of the zone in which days, weeks and months begin, such as `Europe/Rome`. The default is UTC. */
            timeZone?: string;
            /** @description How far the panels look back, such as `15m` or `7d`, or `today`, `this-month`, `last-month`, `this-year` or `last-year`. The default is `1h`. */
            range?: string;
            /** @description At most 8. */
            variables?: components["schemas"]["DashboardVariable"][];
            /** @description At most 24. They fill rows of 12 columns, in this order. */
            panels: components["schemas"]["DashboardPanel"][];
            /** @description Only in responses. */
            etag?: string;
            /**
             * Format: date-time
             * @description Only in responses.
             */
            updated?: string;
            effects?: components["schemas"]["Effects"];
            /** @description Only in responses: the number of panels that the user may not read, if there are any. */
            hiddenPanels?: number;
            /** @description Only in responses to users who can change the dashboard: why the dashboard may reach other users than intended. */
            warnings?: string[];
        };
        /** @description A value that queries use as `@name`. With the choice All, the comparison `x = @name` is true for every row. A variable has at most one of `values`, `sql` and `devices`. With none of them, it takes any text. */
        DashboardVariable: {
            /** @description Letters, digits and underscores. The name `bucket` is reserved. */
            name: string;
            label?: string;
            /** @description Without a default, the variable starts as All, or as its first choice if it is `required`. */
            default?: string | number | boolean;
            /** @description The variable has no choice All. */
            required?: boolean;
            /** @description The choices. */
            values?: (string | number | boolean)[];
            /**
             * @description The dialect of `sql`, as in `runSql`. The default `gemello` is not stored.
             * @enum {unknown}
             */
            dialect?: "gemello" | "postgres";
            /** @description A SQL query over the dashboard's range, whose first column lists the choices. */
            sql?: string;
            /** @description A device query whose first column lists the choices. */
            devices?: string;
        };
        /** @description A panel has either `sql` or `devices`, except that a `control` has neither, and `alarms` can have only `devices`. */
        DashboardPanel: {
            /** @description Unique in the dashboard: 1 to 64 letters, digits, hyphens and underscores. By default, the hub derives it from the title. Responses always have it. */
            id?: string;
            title?: string;
            description?: string;
            /** @enum {unknown} */
            kind: "timeseries" | "columns" | "states" | "bar" | "number" | "gauge" | "table" | "map" | "control" | "alarms";
            /**
             * @description The dialect of `sql`, as in `runSql`. The default `gemello` is not stored.
             * @enum {unknown}
             */
            dialect?: "gemello" | "postgres";
            /** @description A SQL query over the range. `@bucket` is a number of seconds that suits the range, for `TumblingWindow(second, @bucket)`. */
            sql?: string;
            /** @description A device query. A panel with a time axis cannot have one. For `alarms`, its column `deviceId` selects the devices. */
            devices?: string;
            /** @description Makes the SQL query read only this much time before the end of the dashboard's range, such as `5m`. */
            range?: string;
            /**
             * @description The time by which the SQL query goes, as in `runSql`. A panel without `sql` does not keep this member.
             * @enum {unknown}
             */
            by?: "arrival" | "measured";
            /**
             * @description Runs `sql` for an earlier range too. The dashboard needs a `timeZone`.
             * @enum {unknown}
             */
            compare?: "previous-period" | "previous-month" | "previous-year";
            /** @description From 1 to 12 columns. The default is 3 for a number, a gauge and a control, and 6 for other kinds. Responses always have it. */
            width?: number;
            /** @description From 1 to 4 rows. The default is 1 for a number, 3 for a map, and 2 for other kinds. Responses always have it. */
            height?: number;
            unit?: string;
            /** @description From 0 to 10. */
            decimals?: number;
            /** @description The lower end of the value axis. */
            min?: number;
            /** @description The upper end of the value axis. */
            max?: number;
            /** @description At most 8, in ascending order. */
            thresholds?: components["schemas"]["DashboardThreshold"][];
            /** @description For `alarms`: show only the alarms of this rule. */
            rule?: string;
            /** @description For `alarms`: show only the alarms of this severity. */
            severity?: string;
            /** @description For `alarms`: show only the alarms of this device. For `control`: the device to act on. `@name` stands for the value of a variable, which the client looks up. */
            device?: string;
            /** @description For `timeseries` and `columns`: an axis on the right, for the values of one column. */
            secondAxis?: {
                column: string;
                unit?: string;
                min?: number;
                max?: number;
            };
            /** @description For `control`: a writable field of the device's type, which the client sets with `setDeviceFields`. */
            field?: string;
            /** @description For `control`, instead of `field`: a direct method. */
            method?: string;
            /** @description For `control`: the payload of the method, or the value that a button gives the field. At most 256 bytes of JSON. */
            value?: unknown;
            /** @description For `control`: ask before each action. */
            confirm?: boolean;
            /** @description For `map`: the name of one of the dashboard's pictures. */
            picture?: string;
            /** @description For `map`: the south, west, north and east edges of the picture in degrees. Without them, the picture is a plan, on which a position has `x` and `y` in percent. */
            bounds?: number[];
            /** @description The choices from which the console has written the query, in at most 4 KiB. The hub only stores them. */
            builder?: JSONObject;
        };
        DashboardThreshold: {
            /** @description The color applies from this value up. */
            value: number;
            /** @enum {unknown} */
            color: "green" | "yellow" | "orange" | "red" | "blue" | "gray";
            /** @description What the color means, such as `too hot`. */
            label?: string;
        };
        DashboardDataRequest: {
            /** @description The start of the range, in the forms of `SqlRequest`, or a calendar range such as `this-month` or `last-year`. A calendar range follows the dashboard's `timeZone`, and counts from `to`. The default is the dashboard's `range` before `to`. */
            from?: string | number;
            /** @description The end of the range. The default is `now`. */
            to?: string | number;
            /** @description The values of variables by name. `null` means All. A variable that is left out has its default. A string that spells a number or a boolean stands for that value if the choices or the default have its type. */
            variables?: {
                [key: string]: string | number | boolean | null;
            };
            /** @description The `version` of each result that the client has. The response does not repeat those results. */
            known?: string[];
        };
        DashboardPreviewRequest: {
            dashboard: components["schemas"]["Dashboard"];
            /** @description The start of the range, in the forms of `SqlRequest`. The default is the dashboard's `range` before `to`. */
            from?: string | number;
            /** @description The end of the range. The default is `now`. */
            to?: string | number;
            /** @description The values of variables by name. `null` means All. A variable that is left out has its default. A string that spells a number or a boolean among the choices selects that choice. */
            variables?: {
                [key: string]: string | number | boolean | null;
            };
            /** @description The `version` of each result that the client has. The response does not repeat those results. */
            known?: string[];
        };
        DashboardData: {
            /** @description The ETag of the dashboard. If it has changed, get the dashboard again. */
            etag: string;
            /** Format: date-time */
            from: string;
            /** Format: date-time */
            to: string;
            /** @description When to ask again. It is 0 while a query is running. */
            refreshMs: number;
            variables: components["schemas"]["DashboardVariableData"][];
            /** @description The panels that the user may read. A panel without a query has only its `id`. Get the alarms with `listAlarms`. */
            panels: components["schemas"]["DashboardPanelData"][];
            /** @description The node's settings `map.tiles` and `map.attribution`, if it has a tile server. */
            tiles?: {
                url: string;
                attribution?: string;
            };
        };
        DashboardVariableData: {
            name: string;
            /** @description The value in effect. `null` means All. */
            value: string | number | boolean | null;
            version?: string;
            /** @description For a variable with a query: its `choices`. It is absent while the query runs for the first time, and if `version` is known. */
            result?: components["schemas"]["DashboardResult"];
        };
        DashboardPanelData: {
            id: string;
            /** @description The query is running. The result, if any, is the previous result. */
            running?: boolean;
            /** @description Changes when the result changes. It is absent until the panel has a result. */
            version?: string;
            /** @description How often the query runs. The time grows with the cost of the query. */
            everyMs?: number;
            /** @description Absent if `version` is known. */
            result?: components["schemas"]["DashboardResult"];
        };
        /** @description The result of a query, or its `error`. */
        DashboardResult: {
            error?: {
                code: string;
                message: string;
                line?: number;
                column?: number;
                expected?: string;
            };
            /** @description For a bar chart, a number and a table. */
            columns?: string[];
            /** @description For a bar chart, a number and a table. Each row has its values by column name. A row with latest values also has their states in `$present`. With `compare`, a row has its earlier values in `$compared`. */
            rows?: JSONObject[];
            /**
             * Format: date-time
             * @description For a device query: the time of the oldest latest value behind the first row.
             */
            received?: string;
            /** @description For a time series: ascending Unix milliseconds. The time of a window is its end, so the last time can be after `to`. */
            times?: number[];
            /** @description For a time series: at most 50, ordered by name. Each numeric column gives one series for each combination of the text columns. */
            series?: {
                name: string;
                /** @description One value for each of `times`. */
                values: (number | null)[];
                /** @description With `compare`: the earlier value for each of `times`. */
                compared?: (number | null)[];
                /** @description For `states`: the spans in Unix milliseconds in which the last reading was stale or unfit. A span without `to` has not ended. */
                unknown?: {
                    from: number;
                    to?: number;
                }[];
            }[];
            /** @description For `states`: at most 50 texts. The values of `series` are places in this list, or -1 for a further state. The first of `times` can lie before the range, and has the states that held at its start. */
            states?: string[];
            /** @description For `alarms`: the query selects all devices, so the result has no `rows`. */
            everyDevice?: boolean;
            /** @description For a time series with a tumbling window: the window's size. Windows without rows are not in `times`. */
            bucketMs?: number;
            /** @description The start of the window for each of `times`, if the windows can differ from `bucketMs`, as months and the days of a time zone do. */
            starts?: number[];
            /** @description The periods that the rows stand for, if a column has the start or the end of a window, of a bucket, or of a row of a result topic. A time series over readings has `bucketMs` instead. */
            periods?: {
                /** @description The column with the start or the end. */
                column: string;
                /** @description The start and the end in Unix milliseconds, for each of `rows` or `times`. */
                bounds: (number[] | null)[];
            };
            /** @description With `compare` or `INCREASE`: the time of the oldest record in Unix milliseconds, if the range begins well before it. */
            begins?: number;
            /** @description With `compare`: the earlier range in Unix milliseconds, its own `begins`, and the counterpart of that time in the panel's range. */
            compared?: {
                from: number;
                to: number;
                begins?: number;
                beginsAt?: number;
            };
            /** @description For a time series: the query has too many rows, so nothing is known after the last of `times`. */
            endsEarly?: boolean;
            /** @description For a variable: at most 1,000, in ascending order. */
            choices?: (string | number | boolean)[];
            /** @description A limit has cut the result. One of the warnings says which. */
            truncated?: boolean;
            soFar?: components["schemas"]["SoFar"];
            /** @description The periods of a result table whose rows may be wrong or missing. */
            doubts?: components["schemas"]["DoubtfulPeriod"][];
            warnings?: components["schemas"]["ResultWarning"][];
        };
        LatestValues: {
            deviceId: string;
            moduleId?: string;
            /** @description False if the hub keeps no latest values. */
            enabled: boolean;
            /** @description True if the hub has dropped fields or values because of its limits. */
            truncated: boolean;
            /** @description The writable fields of the device's type, with the values that are wanted. */
            writable?: components["schemas"]["WritableField"][];
            /** @description The readings with a value that was older than its field's latest value, and when the last one arrived. The count is not stored. */
            tooOld?: {
                count: number;
                /** Format: date-time */
                last: string;
            };
            fields: {
                /** @description The path as a device query spells it after `latest.`, such as `gps.lat`. */
                path: string;
                /** @description The names in the path. */
                names: string[];
                /** @description The last good value: a number, string, boolean, null or array. */
                value: unknown;
                /**
                 * Format: date-time
                 * @description When the value was measured, or when its message arrived. It is null if an unfit field has never had a good value.
                 */
                time: string | null;
                /**
                 * @description `unfit` if the field's newest reading had no usable value, or else `stale` if the value is older than `staleAfter`. A value that is fine has no state.
                 * @enum {unknown}
                 */
                state?: "unfit" | "stale";
                /**
                 * Format: date-time
                 * @description The time of the first unfit reading after the last good value.
                 */
                unfitSince?: string;
                /** @description The field's `stale_after` in the device's type, in seconds. */
                staleAfter?: number;
            }[];
        };
        Device: {
            deviceId: string;
            generationId: string;
            etag: string;
            /** @enum {unknown} */
            connectionState: "Connected" | "Disconnected";
            /** @description A UTC time without a zone suffix. The year 1 means never. */
            connectionStateUpdatedTime: string;
            /** @description A UTC time without a zone suffix. The year 1 means never. */
            lastActivityTime: string;
            cloudToDeviceMessageCount: number;
            authentication: components["schemas"]["Authentication"];
            /** @enum {unknown} */
            status: "enabled" | "disabled";
            statusReason: string | null;
            /** @description A UTC time without a zone suffix. The year 1 means never. */
            statusUpdatedTime: string;
            capabilities: components["schemas"]["Capabilities"];
            deviceScope: string;
            parentScopes: string[];
            provisioning?: components["schemas"]["DeviceOrigin"];
            certificate?: components["schemas"]["DeviceCertificate"];
        };
        /** @description The certificate that the hub's CA has issued to the device. It is absent for other devices, and requests cannot set it. */
        DeviceCertificate: {
            /**
             * @description `issued` until the device first uses a certificate, and `renewing` while it has a new one that it has not used yet.
             * @enum {unknown}
             */
            state: "issued" | "active" | "renewing" | "revoked";
            thumbprint?: string;
            serial?: string;
            /** @description The ID of the CA that signed the certificate. */
            ca?: string;
            /** Format: date-time */
            notAfter?: string;
            /** @description The new certificate of a device that is renewing. */
            pending?: {
                thumbprint: string;
                serial: string;
                ca: string;
                /** Format: date-time */
                notAfter: string;
            };
            /** Format: date-time */
            revokedTime?: string;
        };
        DeviceInput: {
            /** @description The `tags` and `properties.desired` of a new twin. If they are invalid, nothing is created. An existing twin stays as it is. */
            initialTwin?: {
                [key: string]: unknown;
            };
            /** @description Generate keys of 32 characters instead of 44. */
            shortKeys?: boolean;
            /** @enum {unknown} */
            status?: "enabled" | "disabled";
            statusReason?: string | null;
            capabilities?: components["schemas"]["Capabilities"];
            deviceScope?: string;
            parentScopes?: string[];
            authentication?: components["schemas"]["Authentication"];
            provisioning?: components["schemas"]["DeviceOrigin"];
        };
        /** @description How the device registered with the provisioning service. It is absent for other devices. A request without this member keeps the stored value, and so does every request of a user who is not an admin. */
        DeviceOrigin: {
            registrationId: string;
            /** @description Absent for an individual enrollment. */
            enrollmentGroupId?: string;
            /** @description `symmetricKey`, `x509` or `tpm`. */
            attestationType: string;
            /** @description The SHA-256 thumbprint of the certificate that the device registered with. */
            thumbprint?: string;
            /** @description The SHA-256 and SHA-1 thumbprints of each CA above that certificate, joined by a slash. */
            issuers?: string[];
        };
        Module: {
            deviceId: string;
            moduleId: string;
            managedBy: string | null;
            generationId: string;
            etag: string;
            /** @enum {unknown} */
            connectionState: "Connected" | "Disconnected";
            /** @description A UTC time without a zone suffix. The year 1 means never. */
            connectionStateUpdatedTime: string;
            /** @description A UTC time without a zone suffix. The year 1 means never. */
            lastActivityTime: string;
            cloudToDeviceMessageCount: number;
            authentication: components["schemas"]["Authentication"];
        };
        ModuleInput: {
            managedBy?: string | null;
            authentication?: components["schemas"]["Authentication"];
            /** @description The `tags` and `properties.desired` of a new twin. If they are invalid, nothing is created. An existing twin stays as it is. */
            initialTwin?: {
                [key: string]: unknown;
            };
            /** @description Generate keys of 32 characters instead of 44. */
            shortKeys?: boolean;
        };
        Error: {
            error: {
                code: string;
                message: string;
                /** @description The ID of the request. */
                trackingId: string;
                /** @description True if the node's log has the cause under `trackingId`. */
                logged?: boolean;
                /** @description The line of the error in the query. `line` and `column` start at 1. */
                line?: number;
                column?: number;
                /** @description The syntax that is valid at this position. */
                expected?: string;
            };
        };
        Authentication: {
            /** @enum {unknown} */
            type?: "sas" | "selfSigned" | "certificateAuthority" | "none";
            symmetricKey?: {
                primaryKey?: string | null;
                secondaryKey?: string | null;
            };
            x509Thumbprint?: {
                primaryThumbprint?: string | null;
                secondaryThumbprint?: string | null;
            };
        };
        Capabilities: {
            iotEdge?: boolean;
        };
        /** @description A call has either `methodName`, or `mqttTopic` and `mqttResponseTopic`. A job replaces `{{deviceId}}` in both topics. */
        MethodCall: {
            methodName?: string;
            payload?: unknown;
            responseTimeoutInSeconds?: number;
            connectTimeoutInSeconds?: number;
            /** @description Publish the payload on this MQTT topic. A JSON string is published without its quotes, and null as an empty message. The hub needs `mqtt.generic`. */
            mqttTopic?: string;
            /** @description The device's next message on this MQTT topic is the response, with the status 200. Text that is not JSON is returned as a string, and binary data as an object with the member `base64`. */
            mqttResponseTopic?: string;
        };
        EdgeDeployed: {
            deviceId: string;
            /** @description The `$version` of the desired properties of `$edgeAgent`. The gateway reports it as `lastDesiredVersion`. */
            edgeAgentVersion: number;
            /** @description The same for `$edgeHub`. */
            edgeHubVersion: number;
            /** @description The number of modules, without the system modules. */
            modules: number;
            routes: number;
            /** @description Why the gateway is expected to refuse the container modules, given the `edge.allow` that it last reported. */
            refusal?: string;
            /** @description The entries that the gateway's `edge.allow` lacks. */
            missingAllow?: string[];
            /** @description The SHA-256 of each file that must be uploaded first. */
            missingFiles?: string[];
            warnings?: string[];
        };
        EdgeStatus: {
            deviceId: string;
            /** @description The host name of the parent hub. */
            hub: string;
            uplink: {
                connected: boolean;
                since?: string;
                /** @description Why the gateway is offline. */
                error?: string;
            };
            deployment: {
                version: number;
                /** @description 200 if the deployment is applied, 417 if there is none, and 400, 412 or 500 if it failed. */
                code: number;
                description?: string;
                /** @description What the gateway is doing for a newer deployment. */
                activity?: string;
            };
            modules: components["schemas"]["EdgeModule"][];
            /** @description The messages that were routed to each input of a module. */
            inputs: {
                module: string;
                input: string;
                waiting: number;
                delivered: number;
                dropped?: {
                    [key: string]: number;
                };
            }[];
            children: {
                known: number;
                connected: number;
                /** @description Why the list of children may be out of date. */
                error?: string;
            };
            /** @description The update images that the gateway keeps or is fetching for its children. */
            firmware?: {
                images: number;
                bytes: number;
                limitBytes: number;
                /** @description The downloads since the gateway started for which it had no room. */
                passedThrough: number;
            };
            /** @description The messages that wait for the hub. */
            backlog: {
                messages: number;
                bytes: number;
                limitBytes: number;
                /** @description Why the last attempt to forward failed. */
                error?: string;
            };
            /** @description The number of messages that the hub has taken. */
            delivered: number;
            /** @description The number of dropped messages by reason. */
            dropped: {
                [key: string]: number;
            };
        };
        EdgeModule: {
            name: string;
            type: string;
            /** @description As `runtimeStatus` in the twin of `$edgeAgent`. */
            state: string;
            description?: string;
            restarts: number;
            started?: string;
        };
        EdgeCheck: {
            name: string;
            /** @enum {string} */
            result: "ok" | "warning" | "failed";
            detail: string;
            /** @description Present unless the result is `ok`. */
            remedy?: string;
        };
        MetricsOverTime: {
            /**
             * Format: date-time
             * @description The time of the first value in each series.
             */
            from: string;
            step: string;
            series: {
                name: components["schemas"]["FigureName"];
                labels: {
                    [key: string]: string;
                };
                /** @description The average for each step, or null if there is no data. */
                values: (number | null)[];
            }[];
            /** @description With `scope=cluster`, the nodes that did not respond within 2 seconds. */
            missingNodes?: string[];
            /** @description The number of pipelines that have no series, because only the busiest pipelines are recorded. */
            leftOut?: number;
        };
        RefusedSignIn: {
            /**
             * Format: date-time
             * @description The time of the most recent attempt.
             */
            time: string;
            /** @description The ID that the client sent, as `DEVICE` or `DEVICE/MODULE`. It is empty if the connection ended before the client sent an ID. */
            device: string;
            /**
             * @description The listener that the client connected to. WebSocket connections use `https`, and single sign-on and `gemello ca issue` use `admin`.
             * @enum {unknown}
             */
            listener: "mqtts" | "mqtt" | "amqps" | "https" | "admin" | "postgres";
            address: string;
            /** @description Why the connection was rejected, and how to fix the problem. */
            reason: string;
            count: number;
            /** @description The hub admitted the device and then ended its connection. */
            disconnected?: boolean;
            /**
             * @description The hub refused this action to an MQTT client, which stayed connected. For a user, `device` is `user NAME`.
             * @enum {unknown}
             */
            denied?: "publish" | "subscribe";
            /** @description The hub refused a request for a certificate. */
            certificate?: boolean;
            /** @description The hub has a device or module of this name. It is not set together with `denied`. */
            registered?: boolean;
            /** @description The hub has admitted the device since. With `certificate`, it has issued the device a certificate since. */
            resolved?: boolean;
        };
        /** @enum {unknown} */
        FigureName: "messages" | "bytes" | "connections" | "connected" | "rows" | "late" | "dead_letters" | "lag" | "cpu" | "memory" | "disk";
        File: {
            /** @description The name of the file, which starts with the device ID. */
            name: string;
            size: number;
            /** Format: date-time */
            modified: string;
            /**
             * @description The state of the file's lease. Absent if the file has no lease or is stored in an external account.
             * @enum {string}
             */
            leaseState?: "leased" | "expired" | "breaking" | "broken";
        };
        Job: {
            jobId: string;
            type: string;
            status: string;
            queryCondition: string;
            /** @description The condition of the creator's group of devices, if the creator was limited to one. The job reaches no other device. */
            group?: string;
            /** Format: date-time */
            createdTime: string;
            /** Format: date-time */
            startTime: string;
            /** Format: date-time */
            endTime?: string;
            maxExecutionTimeInSeconds: number;
            cloudToDeviceMethod?: components["schemas"]["MethodCall"];
            updateTwin?: JSONObject;
            cloudToDeviceMessage?: components["schemas"]["JobMessage"];
            maxDevicesPerSecond?: number;
            haltAboveFailedPercent?: number;
            failureReason?: string;
            statusMessage?: string;
            deviceJobStatistics: {
                deviceCount: number;
                failedCount: number;
                succeededCount: number;
                runningCount: number;
                pendingCount: number;
                cancelledCount?: number;
            };
        };
        JobInput: {
            /** @enum {unknown} */
            type: "scheduleUpdateTwin" | "scheduleDeviceMethod" | "scheduleCloudToDeviceMessage";
            /** @description The twin patch, with `etag`, `tags` and `properties.desired`. */
            updateTwin?: JSONObject | null;
            cloudToDeviceMessage?: components["schemas"]["JobMessage"];
            cloudToDeviceMethod?: components["schemas"]["MethodCall"];
            /** @description The condition that selects the devices. `*` selects all devices. */
            queryCondition?: string;
            /** Format: date-time */
            startTime?: string;
            maxExecutionTimeInSeconds?: number;
            maxDevicesPerSecond?: number;
            haltAboveFailedPercent?: number;
        };
        /** @description The cloud-to-device message that a job queues once for each device. */
        JobMessage: {
            body?: string;
            /** @description A binary body, encoded as base64. Use it instead of `body`. */
            bodyBase64?: string;
            /** @description The default is the job ID. */
            messageId?: string;
            correlationId?: string;
            userId?: string;
            contentType?: string;
            contentEncoding?: string;
            /** @enum {unknown} */
            ack?: "none" | "positive" | "negative" | "full";
            /** @description Publish the message on this MQTT topic. The job replaces `{{deviceId}}` with the ID of each device. */
            mqttTopic?: string;
            /** @description How long the message stays in each device's queue, at most 172800. The default is the hub's `commands.ttl` setting. */
            ttlInSeconds?: number;
            /**
             * Format: date-time
             * @description One expiry time for all devices. Use it instead of `ttlInSeconds`.
             */
            expiry?: string;
            properties?: {
                [key: string]: string;
            };
        };
        Configuration: {
            id: string;
            schemaVersion: string;
            labels: JSONObject | null;
            content: JSONObject;
            targetCondition: string;
            /** Format: date-time */
            createdTimeUtc: string;
            /** Format: date-time */
            lastUpdatedTimeUtc: string;
            priority: number;
            systemMetrics: components["schemas"]["Metrics"];
            metrics: components["schemas"]["Metrics"];
            etag: string;
        };
        ConfigurationInput: {
            labels?: {
                [key: string]: string;
            };
            content?: JSONObject;
            targetCondition?: string;
            priority?: number;
            metrics?: {
                queries?: {
                    [key: string]: string;
                };
            };
        };
        Metrics: {
            results: {
                [key: string]: number;
            };
            queries: {
                [key: string]: string;
            };
        };
        HistoryStatus: {
            /** @description False if the node keeps no history. Queries then read only the log. */
            enabled: boolean;
            /** @description Why the history is off, and how to turn it on. */
            reason?: string;
            /** @description The folder or the bucket. Only admins get it. */
            location?: string;
            /** @description The node that copies records to the history. It is absent while no node does. */
            node?: string;
            /** @description Size of the files of all sources. */
            bytes: number;
            /** @description The setting `history.max_bytes`. */
            maxBytes: number;
            sources: components["schemas"]["HistorySource"][];
            /** @description The files of the result topics that have no history. They do not count towards `maxBytes`. */
            results?: {
                topics: number;
                rows: number;
                bytes: number;
            };
            problems: components["schemas"]["HistoryProblem"][];
        };
        HistorySource: {
            /** @description `devices`, or the name of a topic. */
            source: string;
            /** @description How long the records are kept, such as `30d`. */
            keep: string;
            /**
             * Format: date-time
             * @description The arrival time at which the history begins.
             */
            from?: string;
            /**
             * Format: date-time
             * @description The arrival time up to which the files are complete.
             */
            to?: string;
            files: number;
            bytes: number;
            rows: number;
            /** @description The device that sent the largest part of `bytes`. It is absent for a topic, and if no device stands out. */
            topDevice?: string;
            /** @description The estimated percentage of `bytes` that `topDevice` sent. */
            topPercent?: number;
            /**
             * Format: date-time
             * @description The time of the oldest imported reading, which can be before `from`.
             */
            importedFrom?: string;
            /** @description Number of files that may still have rows of a device whose history was deleted. It is absent if there are none. */
            unpurged?: number;
            /** @description Number of offsets in the log that are not in the files yet. */
            lag: number;
            /** @description Ranges of arrival times in which records may be missing. */
            gaps: {
                /** Format: date-time */
                from: string;
                /** Format: date-time */
                to: string;
            }[];
            /** @description True if the history is shorter than `keep`, because it has reached `history.max_bytes`. */
            shortened: boolean;
            /**
             * Format: date-time
             * @description When the history began again, because its files were not at the location.
             */
            restarted?: string;
            /** @description True if the node could not read the state of the source. The numbers are then 0. */
            unknown?: boolean;
        };
        HistoryImport: {
            /** @description Up to 32 lowercase letters and digits. Requests with the same ID form one import. By default, the node chooses a new ID. */
            id?: string;
            /** @description A further request with the same ID follows. If it does not come within about a minute, the hub undoes the import. */
            more?: boolean;
            /** @description The response to an earlier request has listed the import. The hub refuses this request if the import has been undone. */
            continues?: boolean;
            /** @description Each body is a message, which the drivers of its sender's type read. */
            raw?: boolean;
            /** @description Check the readings and run the drivers, but store nothing. */
            dryRun?: boolean;
            /** @description Says in the audit trail and in the list of imports where the readings come from. */
            name?: string;
            readings: components["schemas"]["HistoryImportReading"][];
        };
        HistoryImportReading: {
            /** @description The device need not exist. */
            deviceId: string;
            module?: string;
            /**
             * Format: date-time
             * @description Queries take this time as the arrival time. It must not be in the future.
             */
            time: string;
            /** @description The message as JSON, usually an object, of at most 1 MiB. */
            body: unknown;
            /**
             * @description Says that `body` is a string with a message that is not JSON.
             * @enum {string}
             */
            encoding?: "text" | "base64";
            properties?: {
                [key: string]: string;
            };
            /** @description Says that no driver reads this body, even with `raw`. */
            decoded?: boolean;
            /** @description Readings with the same device, module, time and ID count as one. Without an ID, the body takes its place. */
            id?: string;
        };
        HistoryImported: {
            added: number;
            /** @description Number of readings that the history already had from an import. */
            skipped: number;
            /** @description One text for each pipeline whose setting `repair` does not reach back to the oldest reading. */
            warnings?: string[];
            import?: components["schemas"]["HistoryImportListed"];
            /** @description Number of raw messages that have given a value to a field of their type. */
            filled?: number;
            /** @description What the drivers could not use. */
            problems?: {
                kind: string;
                field?: string;
                count: number;
                example: string;
            }[];
            /** @description Up to five readings that the drivers have made. */
            examples?: components["schemas"]["HistoryImportReading"][];
        };
        /** @description What a file has, and the members of `HistoryImported` for all of its readings. */
        HistoryFileImported: {
            readings: number;
            devices: number;
            /** Format: date-time */
            from: string;
            /** Format: date-time */
            to: string;
            added: number;
            skipped: number;
            filled?: number;
            /** @description Number of values that did not fit their types, and became null. */
            unfit: number;
            /** @description Number of readings from before their devices were created. */
            olderThanDevice: number;
            /** @description Some raw rows have one value each. */
            inPairs?: boolean;
            warnings?: string[];
            import?: components["schemas"]["HistoryImportListed"];
            problems?: {
                kind: string;
                field?: string;
                count: number;
                example: string;
            }[];
            /** @description Up to five readings. */
            examples?: components["schemas"]["HistoryImportReading"][];
        };
        /** @description All requests of an import. An import has no such description if it has added nothing, or if the cluster had nodes of an earlier release. */
        HistoryImportListed: {
            id: string;
            name: string;
            raw: boolean;
            /** @description Number of added rows, without those that a later import has replaced. */
            added: number;
            /**
             * Format: date-time
             * @description The time of the oldest added row.
             */
            from: string;
            /**
             * Format: date-time
             * @description The time of the newest added row.
             */
            to: string;
            /**
             * Format: date-time
             * @description When the import began.
             */
            time: string;
            /**
             * Format: date-time
             * @description When `history.keep` ends for the import.
             */
            expires: string;
        };
        HistoryImportList: {
            imports: components["schemas"]["HistoryImportListed"][];
        };
        HistoryImportUndone: {
            removed: number;
            warnings?: string[];
        };
        HistoryDeleted: {
            deviceId: string;
            /**
             * Format: date-time
             * @description The arrival time up to which messages were deleted.
             */
            through: string;
            /** @description False if no device has the ID now, because the device was deleted or the ID is wrong. */
            registered: boolean;
            /** @description True if the deletion has found messages of the device. */
            hadMessages?: boolean;
        };
        HistoryRestoreRequest: {
            /** @description An absolute path on the node's machine, or `s3://BUCKET/PREFIX`. The default is `backup.location`, or else the location of the last backup. */
            location?: string;
            /** @description Replaces all `backup.s3` keys of the node. */
            s3?: {
                endpoint?: string;
                region?: string;
                addressing?: string;
                accessKey?: string;
                secretKey?: string;
                sessionToken?: string;
            };
            /** @description Take the files that no backup has out of the history. Queries of their time then warn of a gap. */
            giveUp?: boolean;
        };
        HistoryRestored: {
            /** @description The number of files in the history. */
            checked: number;
            files: components["schemas"]["HistoryLostFile"][];
            warning?: string;
        };
        HistoryLostFile: {
            source: string;
            /** @description A path or a URL. It is that of the source's folder if the list of files was lost. */
            file: string;
            /** @enum {unknown} */
            outcome: "restored" | "givenUp" | "lost";
        };
        HistoryAsideDeleted: {
            files: number;
            bytes: number;
        };
        HistoryProblem: {
            /** @enum {unknown} */
            code: "diskFull" | "failing" | "notShared" | "noRecorder" | "damagedFile" | "missingTopic" | "setAside";
            /** @description It is absent if the problem affects all sources. */
            source?: string;
            message: string;
            /** @description The underlying error. Only admins get it. */
            detail?: string;
            /** @description What to do about the problem. */
            next: string;
        };
        LinkedHub: {
            /** @description The host name that devices are sent to. */
            hostName: string;
            /** @description The host and port of the hub's service API, if the connection string has a port. */
            address?: string;
            /** @description True for this hub. */
            own: boolean;
            weight: number;
            networks: string[];
            /** @description The shared access policy of the connection string. The key is never returned. */
            policy?: string;
            /** @description True if the link has its own CA for the hub's certificate. */
            hasCA: boolean;
            /** @description Only in the response to a change: why the hub could not be reached. */
            warning?: string;
        };
        LinkedHubChange: {
            /** @description The connection string of a policy with the permissions RegistryRead, RegistryWrite and ServiceConnect. `HostName` can include a port. */
            connectionString?: string;
            /** @description The hub's share in the `hashed` and `geoLatency` allocation policies, from 0 to 1000 (default: 1). */
            weight?: number;
            /** @description Up to 256 networks, such as 10.1.0.0/16, whose devices `geoLatency` sends to this hub. */
            networks?: string[];
            /** @description The PEM certificates that verify the hub's certificate. Empty text selects the system's CAs. */
            ca?: string;
        };
        /** @description The name under which the identity provider knows the person. It is present only after single sign-on, and need not be unique. */
        PersonLabel: string;
        StartedLogin: {
            secret: string;
            code: string;
            /** @description The URL of the console in which people sign in. */
            console: string;
            /** @description How long the person has to confirm the code. */
            expiresInSeconds: number;
        };
        FinishedLogin: {
            /** @description A bearer token for the admin API. Kafka and MQTT do not accept it. */
            token: string;
            actor: string;
            person: components["schemas"]["PersonLabel"];
            /**
             * Format: date-time
             * @description When the person's sign-in at the provider is too old.
             */
            expires: string;
            role: components["schemas"]["Role"];
            topics?: components["schemas"]["TopicPatterns"];
            devices?: components["schemas"]["DeviceGroup"];
            rights: string[];
            operations: string[];
        };
        MQTTLogin: {
            name: string;
            /**
             * @description An imported hash is replaced when its password is first used.
             * @enum {unknown}
             */
            password: "set" | "imported" | "none";
            /** @description The networks whose clients need no known user name. */
            anonymous?: string[];
            /** @description The login may use all topics. Its first MQTT rule ends this setting. */
            allTopics: boolean;
            /** @description MQTT rules give topics to the login. */
            hasRules: boolean;
            /** @description The sensor rules whose topics the login may publish to. */
            sensorRules?: string[];
            /** Format: date-time */
            created?: string;
            /** Format: date-time */
            changed?: string;
            /** @description Why the login admits nobody. */
            problem?: string;
        };
        MQTTLoginList: {
            logins: components["schemas"]["MQTTLogin"][];
        };
        MQTTLoginChanges: {
            logins: {
                name: string;
                /** @enum {unknown} */
                result: "created" | "updated" | "unchanged";
            }[];
            /** @description Which logins have all topics or none, which lines of the ACL have no effect, and what in the node's configuration keeps the clients out. */
            warnings?: string[];
        };
        /** @description Specify exactly one of `device`, `devices`, `user` and `login`, and at least one topic filter. */
        MQTTRuleRequest: {
            /** @description The ID of an existing device, or `DEVICE/MODULE`. */
            device?: string;
            /** @description A condition on `tags` and `deviceId`, or `*` for all devices. */
            devices?: string;
            /** @description The name of an existing user. */
            user?: string;
            /** @description The name of an existing shared login, which then has only the topics of its rules. */
            login?: string;
            /** @description At most 16 topic filters. The level `{id}` stands for the device's ID. For a shared login, `{clientId}` stands for the MQTT client ID. */
            publish?: string[];
            /** @description At most 16 topic filters, as for `publish`. */
            subscribe?: string[];
            /** @description At most 64 filters of topics that this rule leaves out. Only for a shared login. */
            except?: string[];
        };
        MQTTRule: {
            effects?: components["schemas"]["Effects"];
            /** @description Equal rules have the same ID. */
            id: string;
            device?: string;
            devices?: string;
            user?: string;
            login?: string;
            publish: string[];
            subscribe: string[];
            except?: string[];
            /** Format: date-time */
            created?: string;
            /** @description Why the rule has no effect, for example because its device was deleted. */
            problem?: string;
            /** @description Effects that you may not expect. Only the response to `POST` has them. */
            warnings?: string[];
        };
        MQTTRuleList: {
            rules: components["schemas"]["MQTTRule"][];
            /** @description The topic filters that a device may publish and subscribe to without a rule. */
            defaults: string[];
        };
        MQTTRights: {
            publish: components["schemas"]["MQTTDecision"];
            subscribe: components["schemas"]["MQTTDecision"];
        };
        MQTTDecision: {
            allowed: boolean;
            reason: string;
            /** @description The ID of a rule that allows the action. */
            rule?: string;
            /** @description A command that adds a rule which would allow the action. */
            command?: string;
        };
        MQTTStatus: {
            /** @description The node has the setting `mqtt.broker`. */
            enabled: boolean;
            /** @description Why the broker is not working, and what to do about it. */
            problem?: string;
            /** @description The number of stored sessions. A viewer with topic patterns gets none of the numbers. */
            sessions?: number;
            /** @description The number of retained messages. */
            retained?: number;
            usage?: components["schemas"]["MQTTUsage"][];
        };
        MQTTUsage: {
            /** @description What is limited, such as `retainedBytes`. */
            name: string;
            used: number;
            limit: number;
        };
        MQTTClients: {
            clients: components["schemas"]["MQTTClient"][];
            /** @description The number of matching clients on all pages. */
            total: number;
            /** @description The value of `after` for the next page. It is omitted on the last page. */
            next?: string;
            /** @description The nodes that did not answer. Some of their clients, and the details of the others, are missing. */
            missingNodes?: string[];
        };
        MQTTClient: {
            /** @enum {unknown} */
            kind: "device" | "user" | "sink" | "login";
            /** @description The name of a module is `DEVICE/MODULE`. */
            name: string;
            /** @description The client ID of a user's connection. */
            clientId?: string;
            connected: boolean;
            /** @description The session outlives the connection. */
            persistent: boolean;
            /** @description The node that the client is connected to. */
            node?: string;
            /** @description The MQTT version of the connection. */
            version?: string;
            listener?: string;
            /** @description The client's IP address and port. */
            address?: string;
            /**
             * Format: date-time
             * @description When the client connected, or when it went offline.
             */
            since: string;
            /**
             * Format: date-time
             * @description When the session of an offline client ends. It is omitted if the session never expires.
             */
            expires?: string;
            /** @description The first 100 subscriptions. */
            subscriptions: {
                filter: string;
                /** @enum {unknown} */
                qos: 0 | 1 | 2;
            }[];
            subscriptionCount: number;
            /** @description An upper bound of the number of messages that wait for the client. */
            backlog: number;
            will?: {
                topic: string;
                /** @enum {unknown} */
                qos: 0 | 1 | 2;
                retain: boolean;
                /** @description The bytes of the payload. */
                size: number;
                delaySeconds: number;
            };
        };
        /** @description Who published a message. A viewer with topic patterns does not see publishers. */
        MQTTPublisher: {
            /** @enum {unknown} */
            kind: "device" | "user" | "sink" | "login";
            /** @description The name of a module is `DEVICE/MODULE`. */
            name: string;
            /** @description The client ID of a user's connection. */
            clientId?: string;
        };
        MQTTMessage: {
            topic: string;
            /** @description The message's position in the broker's log. */
            position: number;
            /**
             * Format: date-time
             * @description When the message was published.
             */
            time: string;
            from?: components["schemas"]["MQTTPublisher"];
            /** @enum {unknown} */
            qos: 0 | 1 | 2;
            /** @description The publisher asked the broker to retain the message. */
            retain: boolean;
            /** @description The bytes of the whole payload. */
            size: number;
            /** @description The payload, if it is UTF-8 text and not empty. */
            body?: string;
            /** @description The payload in Base64, if it is not text. */
            bodyBase64?: string;
            /** @description The response has only the beginning of the payload. */
            truncated?: boolean;
        };
        MQTTTopic: {
            topic: string;
            /** @description The message's position in the broker's log. */
            position: number;
            /**
             * Format: date-time
             * @description When the message was published.
             */
            time: string;
            from?: components["schemas"]["MQTTPublisher"];
            /** @enum {unknown} */
            qos: 0 | 1 | 2;
            /** @description The publisher asked the broker to retain the message. */
            retain: boolean;
            /** @description The bytes of the whole payload. */
            size: number;
            /** @description The payload, if it is UTF-8 text and not empty. */
            body?: string;
            /** @description The payload in Base64, if it is not text. */
            bodyBase64?: string;
            /** @description The response has only the beginning of the payload. */
            truncated?: boolean;
            /** @description The topic has a retained message, which may be older than this message. */
            retained: boolean;
        };
        MQTTTopics: {
            topics: components["schemas"]["MQTTTopic"][];
            /** @description The position from which to follow the messages. */
            position: number;
            /** @description The value of `after` for the next page. It is omitted on the last page. */
            next?: string;
        };
        MQTTMessages: {
            messages: components["schemas"]["MQTTMessage"][];
            /** @description The position for the next request. */
            position: number;
            /** @description More messages are waiting. */
            more: boolean;
            /** @description Messages may be missing, because the requested position is no longer recent. */
            skipped: boolean;
        };
        MQTTPublication: {
            topic: string;
            /** @description The payload as text. */
            body?: string;
            /** @description The payload in Base64, instead of `body`. */
            bodyBase64?: string;
            /**
             * @description The default is 0.
             * @enum {unknown}
             */
            qos?: 0 | 1 | 2;
            /** @description Keep the message for later subscribers. */
            retain?: boolean;
        };
        MQTTCleared: {
            /** @description The number of cleared topics. */
            cleared: number;
            /** @description The value of `after` for the next request. It is omitted if no more topics match. */
            next?: string;
        };
        Health: {
            status: components["schemas"]["State"];
            components: {
                name: string;
                state: components["schemas"]["State"];
                /** Format: date-time */
                since?: string;
                cause?: string;
                impact?: string;
                /** @description The recommended action. */
                next?: string;
                critical?: boolean;
            }[];
        };
        /** @enum {unknown} */
        State: "available" | "degraded" | "unavailable" | "unknown";
        /** @description A node that is expected in the cluster but is not currently a member. */
        AbsentNode: {
            node: string;
            /** @description The ID of the node's most recent process. */
            process: string;
            address?: string;
            /** @enum {unknown} */
            state: "gone" | "cut off";
            /**
             * Format: date-time
             * @description When the responding node noticed that this node was missing.
             */
            since: string;
        };
        Status: {
            version: string;
            node: string;
            hub: string;
            /** Format: date-time */
            started: string;
            hostnames: string[] | null;
            listeners: {
                [key: string]: string;
            } | null;
            devices?: {
                total: number;
                disabled: number;
                connected: number;
            };
            topics?: {
                topic: string;
                partitions: number;
                records: number;
            }[];
            members?: {
                node: string;
                address: string;
                state: string;
                partitions: number[];
            }[];
            absent?: components["schemas"]["AbsentNode"][];
            /** @description The MQTT bridges of this node. */
            bridges?: components["schemas"]["Bridge"][];
            nodeDevices?: {
                /** @description The devices and modules that are connected to this node. */
                connected: number;
                /** @description How many connected devices and modules this node has memory for. The limit drops if memory fills up earlier. */
                limit: number;
            };
            /** @description True if `mqtt.generic` is on. */
            genericMqtt?: boolean;
            /** @description True if the node is an edge gateway. */
            edge?: boolean;
            /** @description How to run the node's binary in a shell: `gemello` if it is on the node's PATH, otherwise its absolute path. */
            program?: string;
            /** @description The absolute path of the node's data directory. */
            data?: string;
            /** @description The reason why `devices` or `topics` is missing. */
            unknown?: {
                [key: string]: string;
            };
            cores?: {
                core: string;
                topic: string;
                partition: number;
                /** @description The next offset to read. */
                offset: number;
                /** @description The number of records that have not been processed yet. */
                lag: number;
                owner?: string;
                /** Format: date-time */
                committed?: string;
                state: string;
                cause?: string;
            }[];
        };
        Bridge: {
            name: string;
            /** @description The URL of the MQTT broker. */
            broker: string;
            /** @enum {string} */
            protocol: "5" | "3.1.1";
            clientId: string;
            /** @description The topic filter that the bridge subscribes to. */
            subscription: string;
            /**
             * @description `standby` means that other nodes receive the bridge's messages.
             * @enum {string}
             */
            state: "connecting" | "connected" | "disconnected" | "standby";
            /**
             * Format: date-time
             * @description When the state last changed.
             */
            since: string;
            /** @description The reason why the bridge is disconnected. */
            cause?: string;
            /** @description The node that runs the bridge while this node is on standby. */
            activeNode?: string;
            /** @description The number of messages that the bridge has stored since the node started. */
            messages: number;
            /** @description The number of messages that the bridge has sent to the dead-letter topic since the node started. */
            rejected: number;
            /** @description The reason why the most recent of those messages was rejected. */
            lastRejection?: string;
            /** @description Some of the MQTT topics whose bare values have shared a field of one device since the node started. */
            collidingTopics?: string[];
            /** @description The client IDs of the old sessions that the node is emptying and ending. */
            draining?: string[];
        };
        Cluster: {
            absent?: components["schemas"]["AbsentNode"][];
            members: {
                node: string;
                /** @description The ID of the node's current process. It changes when the node restarts. */
                process: string;
                /** @description The address that other nodes use to reach this node. */
                address?: string;
                zone?: string;
                weight: number;
                /** @description True for the node that sent this response. */
                asked?: boolean;
                leaving?: boolean;
                diskFull?: boolean;
                /** @description True if the node has lost its connection to the log. */
                noLog?: boolean;
                /** @description True if the node has stopped serving because of a network partition. */
                steppedAside?: boolean;
                /** @description The error that occurred when the node was asked for its status. If it is set, `copies`, `links` and `connections` are unknown. */
                noAnswer?: string;
                /** @description The partitions that the node owns. */
                partitions: number[];
                /** @description The partitions of which the node keeps a standby copy. */
                copies: number[];
                /** @description The number of open connections to other nodes. */
                links: number;
                /** @description The number of open connections from devices and modules. */
                connections: number;
            }[];
            partitions: {
                partition: number;
                /** @description The process that owns the partition. It is omitted while the partition is moving. */
                owner?: string;
                /** @description `running`, or the reason why the partition is not running. */
                state: string;
                /** @description The number of records that have not been processed yet. */
                lag: {
                    devices: number;
                    pipelines: number;
                };
                copies: {
                    process: string;
                    /** @description True if the copy is up to date and can take over immediately. */
                    warm: boolean;
                }[];
                /** @description A planned move of the partition to another node. */
                move?: {
                    to: string;
                    underWay?: boolean;
                    /** @description The number of seconds until the move starts. */
                    seconds?: number;
                    /** @description True if the move is waiting for an up-to-date standby copy. */
                    waitsForCopy?: boolean;
                };
                /** @description What would happen if the owner of the partition failed. */
                takeOver?: {
                    /** @description The process that would take over. This is the current owner if there is no other candidate. */
                    process: string;
                    /** @enum {unknown} */
                    from: "copy" | "store" | "log";
                    /** @description The age in seconds of the saved state that the new owner would start from. */
                    storeAge?: number;
                    /** @description The number of records that the new owner would have to replay. */
                    records: number;
                    /** @description The estimated number of seconds from the failure until the partition responds again. */
                    seconds: number;
                };
            }[];
        };
        /** @description Why a result may be incomplete, or may not be what the user meant. */
        ResultWarning: {
            /** @description For example `beginsLater` (the range begins before the history does), `openRows` (a table lacks the rows of some open windows), `gap` (the log deleted records before they were copied), `defaultRange` (`WHERE` may ask for records before the default range), `heldBack` (an open transaction hides rows), `pendingRows` (a repair is due), `outdatedRows` (the input or the query has changed since the rows were computed), `incompleteRows` (some input or rows were lost), `restoredRows` (a restore has affected rows without windows), `rowVersions` (a window may count twice), `readOtherwise` (a device type reads older messages in another way now), `otherGrouping` (no row of the topic can belong to the user's group), `replacedRows`, `skippedFile`, `unfitValues` or `staleValues`. */
            code: string;
            message: string;
        };
        /** @description A time in which the rows of a result table may be wrong or missing. A table has at most 100 periods, so those that are close to each other can become one. */
        DoubtfulPeriod: {
            /** @description The start of the first window, in Unix milliseconds. */
            from: number;
            /** @description The end of the last window, in Unix milliseconds. */
            to: number;
            /** @enum {string} */
            state: "pending" | "outdated" | "incomplete";
            /** @description Words that can follow "because". */
            reason: string;
            /** @description Present if the period concerns at most three devices, and the user may see pipelines. */
            devices?: string[];
        };
        /** @description The time that the open windows cover whose rows the result counts. It is present only for a pipeline with `soFar`. */
        SoFar: {
            /** @description The start of the first open window, in Unix milliseconds. */
            from: number;
            /** @description The end of the last open window, in Unix milliseconds. */
            to: number;
        };
        HistoryMessage: {
            /**
             * Format: date-time
             * @description When the message arrived.
             */
            time: string;
            /**
             * Format: date-time
             * @description Present with `by=measured`: the time of the first of `readings`, or else the message's time of measurement.
             */
            measured?: string;
            /** @description The body itself if it is JSON. Otherwise a string, as `encoding` says. */
            body: unknown;
            /**
             * @description Present if the body is not JSON.
             * @enum {unknown}
             */
            encoding?: "text" | "base64";
            /** @description Present if the body is compressed, for example `gzip`. */
            compression?: string;
            /** @description The content of a compressed body, if that is text of at most 64 KiB. */
            decompressed?: string;
            /** @description Present if a module sent the message. */
            module?: string;
            /** @description Present if the message has properties. */
            properties?: JSONObject;
            /** @description Present if the device had a type, or if a correction has changed the message. With `by=measured`, only the readings in the range, oldest first. */
            readings?: components["schemas"]["HistoryReading"][];
            /** @description Present with `markDecoded`, if `body` is a finished reading that no driver must read. */
            decoded?: boolean;
            /** @description True if all readings of the message are voided. `body` is still what the device sent. */
            voided?: boolean;
            /** @description True if a correction has changed or voided a part of the message. `readings` has the result. */
            corrected?: boolean;
        };
        /** @description What a driver has made of a message, or of a part of a batch. */
        HistoryReading: {
            /**
             * Format: date-time
             * @description The time of measurement.
             */
            time: string;
            /** @description The type's fields and the message's other members. */
            values?: JSONObject;
            /** @description The fields that the message had without a usable value. */
            unfit?: string[];
            /** @description Instead of `values`: why the driver could not read the data. */
            error?: string;
        };
        SqlRequest: {
            query: string;
            /**
             * @description With `postgres`, the query means what it means on the PostgreSQL port: `by` is `measured`, `from` defaults to the start, and without `from` and `to` the range has no end.
             * @enum {unknown}
             */
            dialect?: "gemello" | "postgres";
            /** @description The time zone of a query in the dialect `postgres`, such as `Europe/Rome`. The default is UTC. */
            timeZone?: string;
            /** @description Read the records that arrived at or after this time: `start`, a time ago such as `7d`, a UTC date or time, or Unix milliseconds. The default is one day before `to`, or earlier if `WHERE` compares the arrival time or `$time` with a constant. */
            from?: string | number;
            /** @description Read the records that arrived before this time, in the same forms as `from`. The default is `now`. */
            to?: string | number;
            /**
             * @description With `measured`, the column `$time` takes the place of the arrival time in the range, in the order of the rows and in windows. By default, the rows of windows in a topic go by their window's time, and all other records by their arrival.
             * @enum {unknown}
             */
            by?: "arrival" | "measured";
            /** @description Read topics as plain records, including the rows that were replaced or withdrawn. */
            allVersions?: boolean;
            /**
             * @description The default is `json`, or the format that the `Accept` header names.
             * @enum {unknown}
             */
            format?: "json" | "jsonl" | "csv" | "parquet";
            /** @description Return at most this many rows. By default, all rows are returned. */
            limit?: number;
            /** @description The query's time limit, such as `30s`. The default and the maximum are the node's setting `history.query_timeout`. */
            timeout?: string;
            /** @description How the payloads are read, with the settings of a pipeline. By default, they are JSON. */
            payload?: {
                /** @enum {unknown} */
                format?: "json" | "csv" | "cbor" | "avro" | "protobuf" | "sparkplug" | "influx" | "bytes";
                delimiter?: string;
                header?: boolean;
                columns?: string[];
                /** @description The text of the `.proto` file. */
                proto?: string;
                message?: string;
                /** @enum {unknown} */
                precision?: "ns" | "us" | "ms" | "s";
                /** @description JavaScript code with a function `decodeUplink`. */
                decoder?: string;
                /** @description The text of an Avro schema. */
                schema?: string;
                /** @description The URL of a schema registry. */
                registry?: string;
            };
            /** @description Skip missing and damaged history files with a warning, instead of failing. */
            skipDamaged?: boolean;
        };
        SqlResult: {
            /** @description The names of the columns, in order. For `SELECT *`, they are the names that the rows have. */
            columns: string[];
            rows: JSONObject[];
            /** Format: date-time */
            from: string;
            /** Format: date-time */
            to: string;
            /**
             * @description Present if `from` and `to` are times of measurement.
             * @enum {unknown}
             */
            by?: "measured";
            /** @description The query has more rows than `limit`. */
            truncated: boolean;
            /** @description The number of records that the query has read. */
            rowsScanned: number;
            /** @description How long the query ran. */
            elapsedMs: number;
            /** @description The range has selected the rows of a topic by the ends of their windows. */
            byWindow?: boolean;
            period?: components["schemas"]["SqlPeriod"];
            /** @description The query is also valid as the query of a pipeline. */
            canBePipeline: boolean;
            soFar?: components["schemas"]["SoFar"];
            /** @description The periods of a result table whose rows may be wrong or missing. */
            doubts?: components["schemas"]["DoubtfulPeriod"][];
            warnings: components["schemas"]["ResultWarning"][];
        };
        SqlTable: {
            columns: {
                name: string;
                quoted: string;
                type: string;
            }[];
        };
        /** @description The column whose times stand for tumbling windows or buckets, and their length. */
        SqlPeriod: {
            column: string;
            /** @description The column has the ends of the periods, and not their starts. */
            isEnd?: boolean;
            months?: number;
            millis?: number;
        };
        /** @description The members of `SqlResult` that describe the rows. */
        SqlSummary: {
            columns: string[];
            /** Format: date-time */
            from: string;
            /** Format: date-time */
            to: string;
            /**
             * @description Present if `from` and `to` are times of measurement.
             * @enum {unknown}
             */
            by?: "measured";
            /** @description The range has selected the rows of a topic by the ends of their windows. */
            byWindow?: boolean;
            soFar?: components["schemas"]["SoFar"];
            /** @description The periods of a result table whose rows may be wrong or missing. */
            doubts?: components["schemas"]["DoubtfulPeriod"][];
            period?: components["schemas"]["SqlPeriod"];
            truncated: boolean;
            rowsScanned: number;
            elapsedMs: number;
            canBePipeline: boolean;
        };
        /** @description The content of a frame of kind `s`. The last frame has `complete` or `error`. */
        ExportStatus: {
            /** @description The share of the work that is done, from 0 to 1. */
            done: number;
            complete?: boolean;
            /** @description With `complete`: the number of rows. It is omitted if there are none. */
            rows?: number;
            /** @description With `complete`: all warnings, if there are any. */
            warnings?: components["schemas"]["ResultWarning"][];
            summary?: components["schemas"]["SqlSummary"];
            /** @description Why the file is incomplete. */
            error?: string;
            /** @description With `error`: the `code` that an error response would have. */
            errorCode?: string;
        };
        Problem: {
            /** @description The kind of cause, such as `lateRecords` or `outdatedRows`. It never changes. */
            code: string;
            subject: string;
            /** @enum {string} */
            severity: "critical" | "major" | "minor";
            message: string;
            action: string;
            /** @description Examples and explanations. */
            details?: string[];
            /** @description The number of partitions, places or ranges of windows that have the problem. */
            affected?: number;
            /** @description The number of affected records or values. */
            events?: number;
        };
        PipelineInput: {
            name?: string;
            query: string;
            /**
             * Format: date-time
             * @description The time of the first record to read. It is used only in a dry run.
             */
            since?: string;
            /** @description A duration such as `5s`. The other tolerances use the same format. */
            late?: string;
            outOfOrder?: string;
            early?: string;
            /** @enum {unknown} */
            onLate?: "adjust" | "drop" | "side_output" | "accept";
            /** @enum {unknown} */
            onOutOfOrder?: "adjust" | "drop" | "side_output" | "accept";
            /** @enum {unknown} */
            onEarly?: "side_output" | "drop" | "clamp";
            /** @description How long a window waits for delayed readings. It sets both `late` and `outOfOrder`, and cannot be combined with them. Responses have those two fields instead. */
            delay?: string;
            /** @description How far back later readings still correct the rows of their windows. By default, they correct nothing. */
            repair?: string;
            /** @description Whether queries and dashboards also see a row for each open tumbling window. It needs `repair`. */
            soFar?: boolean;
            /** @description How long the key of an actor keeps its state and timers after its last row. By default, keys do not expire. */
            stateTtl?: string;
            grace?: string;
            key?: string;
            /** @enum {unknown} */
            arrival?: "record" | "read";
            /** @description The maximum number of partitions that merge the groups and joins that span partitions, up to 1024. By default, a new pipeline gets 8, and an existing pipeline keeps its number. */
            shufflePartitions?: number;
            /**
             * @description The format of the input payloads. The default is `json`, which responses omit.
             * @enum {unknown}
             */
            format?: "json" | "csv" | "cbor" | "avro" | "protobuf" | "sparkplug" | "influx" | "bytes";
            /** @description CSV only: the character between cells. The default is a comma. */
            delimiter?: string;
            /** @description CSV only: whether each message begins with a header line. The default is true, unless `columns` is set. */
            header?: boolean;
            /** @description CSV only: the names of the columns, in their order. */
            columns?: string[];
            /** @description Protobuf only: the text of the `.proto` file. */
            proto?: string;
            /** @description Protobuf only: the name of the payloads' message type. It is required if the file defines several messages. */
            message?: string;
            /**
             * @description Influx only: the unit of the timestamps. The default is `ns`.
             * @enum {unknown}
             */
            precision?: "ns" | "us" | "ms" | "s";
            /** @description Bytes only: JavaScript code with a function `decodeUplink`. */
            decoder?: string;
            /** @description Avro only: the text of the schema, for payloads that neither contain nor name their schema. */
            schema?: string;
            /** @description The URL of the schema registry, for Avro, Protobuf and JSON. Only an admin can name a registry that the hub does not know yet. */
            registry?: string;
            /** @description The JavaScript code of each function that the query calls as `udf.NAME` or `uda.NAME`, by name. */
            functions?: {
                [key: string]: string;
            };
            /** @description Maps the input names in the query to topics. */
            inputs?: {
                [key: string]: string;
            };
            /** @description Maps the output names in the query to topics. */
            outputs?: {
                [key: string]: string;
            };
            references?: components["schemas"]["DeclaredReferences"];
        };
        Trial: {
            outputs: {
                topic: string;
                /** @description The number of additional rows that were not returned. */
                more?: number;
                rows: {
                    key: string;
                    value: JSONObject;
                }[];
            }[];
            /** @description Probable mistakes in the pipeline. Absent if there are none. */
            warningDetails?: components["schemas"]["PipelineWarning"][];
            /** @description The first 1,000 lines that actors have printed with `console.log`. */
            logs?: components["schemas"]["ActorLogLine"][];
            refused: components["schemas"]["Refusal"][];
            late: components["schemas"]["Refusal"][];
        };
        Refusal: {
            reason: string;
            detail?: string;
            source: string;
            key?: string;
            /** @description If the entry summarizes several rejected events of one record, their number. */
            events?: number;
        };
        Pipeline: {
            name: string;
            query: string;
            /** @description A duration such as `5s`. The other tolerances use the same format. */
            late?: string;
            outOfOrder?: string;
            early?: string;
            /** @enum {unknown} */
            onLate?: "adjust" | "drop" | "side_output" | "accept";
            /** @enum {unknown} */
            onOutOfOrder?: "adjust" | "drop" | "side_output" | "accept";
            /** @enum {unknown} */
            onEarly?: "side_output" | "drop" | "clamp";
            /** @description How far back later readings still correct the rows of their windows. By default, they correct nothing. */
            repair?: string;
            /** @description Whether queries and dashboards also see a row for each open tumbling window. It needs `repair`. */
            soFar?: boolean;
            /** @description How long the key of an actor keeps its state and timers after its last row. By default, keys do not expire. */
            stateTtl?: string;
            grace?: string;
            key?: string;
            /** @enum {unknown} */
            arrival?: "record" | "read";
            id?: string;
            /** @description The maximum number of partitions that merge the groups and joins that span partitions. If it is absent, the pipeline uses as many as the hub has. */
            shufflePartitions?: number;
            /**
             * @description The format of the input payloads. The default is `json`, which responses omit.
             * @enum {unknown}
             */
            format?: "json" | "csv" | "cbor" | "avro" | "protobuf" | "sparkplug" | "influx" | "bytes";
            /** @description CSV only: the character between cells. The default is a comma. */
            delimiter?: string;
            /** @description CSV only: whether each message begins with a header line. The default is true, unless `columns` is set. */
            header?: boolean;
            /** @description CSV only: the names of the columns, in their order. */
            columns?: string[];
            /** @description Protobuf only: the text of the `.proto` file. */
            proto?: string;
            /** @description Protobuf only: the name of the payloads' message type. It is required if the file defines several messages. */
            message?: string;
            /**
             * @description Influx only: the unit of the timestamps. The default is `ns`.
             * @enum {unknown}
             */
            precision?: "ns" | "us" | "ms" | "s";
            /** @description Bytes only: JavaScript code with a function `decodeUplink`. */
            decoder?: string;
            /** @description Avro only: the text of the schema, for payloads that neither contain nor name their schema. */
            schema?: string;
            /** @description The URL of the schema registry, for Avro, Protobuf and JSON. Only an admin can name a registry that the hub does not know yet. */
            registry?: string;
            /** @description The JavaScript code of each function that the query calls as `udf.NAME` or `uda.NAME`, by name. */
            functions?: {
                [key: string]: string;
            };
            /** @description Maps the input names in the query to topics. */
            inputs?: {
                [key: string]: string;
            };
            /** @description Maps the output names in the query to topics. */
            outputs?: {
                [key: string]: string;
            };
            references?: components["schemas"]["DeclaredReferences"];
            /** @description The first topic that the pipeline reads. */
            source?: string;
            /** @description All topics that the pipeline reads. It is included if there are several. */
            sources?: string[];
            into?: string[];
            /** @enum {unknown} */
            state: "starting" | "running" | "waiting" | "suspended" | "catching-up" | "switching";
            /** @description The progress in the state `catching-up`, in records of all partitions. */
            catchUp?: {
                done: number;
                left: number;
                percent: number;
            };
            /** @description The newest change of the query. */
            switch?: {
                /**
                 * Format: date-time
                 * @description The previous query writes the rows up to this event time.
                 */
                at?: string;
                /** @description True while the previous query is still running. */
                pending: boolean;
            };
            /** @description True if the pipeline was started in the past. */
            backfilled?: boolean;
            cause?: string;
            /** @description Warnings about the query, its input records and any skipped records. A remark that begins with `note: ` needs no attention. */
            remarks?: string[];
            /** @description Each cause that needs attention, the worst first. */
            problems?: components["schemas"]["Problem"][];
            /** @description Only in the response to PUT: the warnings among `remarks`, with their positions. */
            warningDetails?: components["schemas"]["PipelineWarning"][];
            repairs?: components["schemas"]["RepairStatus"];
            /** @description The doubtful windows of the result tables, apart from those that were accepted. */
            doubts?: components["schemas"]["DoubtfulWindows"][];
            /** @description A restore has put the state of actors in doubt, or rows without windows. `remarks` has the text, and an accept ends the doubt. */
            awaitsAccept?: boolean;
            /** @description The size of the snapshots that keep the pipeline's state in the log. It is missing while the pipeline needs none. */
            snapshotBytes?: number;
            /** @description The number of records, in all partitions, that retention deleted while the pipeline was suspended or catching up. */
            skipped?: number;
            effects?: components["schemas"]["Effects"];
            /** @description Only in the response to PUT: a sentence for each setting that has changed. */
            changes?: string[];
            /** @description Where the pipeline starts reading each source. It is included only in the response to PUT. */
            starts?: {
                /** @description The name of the topic. */
                source: string;
                /** @enum {unknown} */
                at: "present" | "oldest" | "position" | "past" | "continue" | "switch" | "unknown";
                /** @description A human-readable description of the start position. */
                text: string;
            }[];
            partitions?: {
                /** @description The name of the topic. */
                source?: string;
                partition: number;
                /** @description The next offset to read. */
                offset: number;
                /** @description The number of records that have not been processed yet. */
                lag: number;
                /** Format: date-time */
                watermark?: string;
                openWindows: number;
                keys: number;
                late: number;
                deadLetters: number;
                /** @description The records with a key and without a value, which were skipped. */
                tombstones?: number;
                /** @description The records that `DEDUPLICATE BY` has dropped. */
                duplicates?: number;
                keyMismatch: number;
                /** @description The first offset that the pipeline reads. */
                startOffset?: number;
                /** @description The number of records that retention deleted while the pipeline was suspended or catching up. */
                skipped?: number;
            }[];
        };
        PipelineCheck: {
            /** @description The errors that prevent the pipeline from being applied. The list is empty if the pipeline is valid. */
            errors: {
                /** @description The line of the error in the query. `line` and `column` start at 1. */
                line?: number;
                column?: number;
                message: string;
                /** @description The syntax that is valid at this position. */
                expected?: string;
            }[];
            /** @description Probable mistakes that do not prevent the pipeline from being applied. */
            warnings: string[];
            /** @description The same entries as `warnings`, with their kinds and positions. */
            warningDetails: components["schemas"]["PipelineWarning"][];
            /** @description The first topic that the pipeline would read. */
            source: string;
            /** @description All topics that the pipeline would read. It is included if there are several. */
            sources?: string[];
            into: string[];
            /** @description True if the changed query would recompute its open windows from the log. */
            recomputes?: boolean;
            /** @description True if a pipeline with this name is running and would keep its open windows. */
            keepsWindows: boolean;
        };
        PipelineWarning: {
            /** @enum {unknown} */
            kind: "query" | "unused_time_policy" | "unknown_field" | "source";
            /** @description The line in the query, from 1. Absent if the warning has no position. */
            line?: number;
            /** @description The character in the line, from 1. */
            column?: number;
            /** @description How many characters the warning is about, if known. */
            length?: number;
            message: string;
            /** @description The path of the unknown field. */
            field?: string;
            /** @description Text that can replace the `length` characters at the position. */
            suggestion?: string;
        };
        SourceFields: {
            source: string;
            /** @description How many recent records were read. */
            records: number;
            /** @description True if the records may have more fields than are listed. */
            truncated: boolean;
            /** @description The fields of the payloads. */
            fields: components["schemas"]["SourceField"][];
            /** @description The columns that the hub supplies. */
            builtins: components["schemas"]["SourceField"][];
        };
        SourceField: {
            /** @description The path as a query writes it, with brackets where they are needed. */
            name: string;
            path: string[];
            types: ("null" | "bigint" | "float" | "nvarchar(max)" | "datetime" | "bit" | "record" | "array")[];
            /** @description How many of the recent records have the field. Absent for built-in columns. */
            records?: number;
        };
        PipelineTime: {
            /**
             * Format: date-time
             * @description The current time on the node.
             */
            now: string;
            /** @description The length of a window in seconds, such as `60s`. */
            size?: string;
            /** @description The time from the start of one window to the start of the next. For tumbling windows it equals `size`. */
            hop?: string;
            /** @description The length of a window of months or years. `size` is then an upper bound. */
            months?: number;
            /** @description Consecutive window ends around the watermark, for months and for windows in a time zone. */
            ends?: string[];
            /** @description The windows of the first query that has windows. */
            windows: components["schemas"]["TimeWindow"][];
            /** @description The time tolerances that are not zero. */
            policies: {
                late?: string;
                outOfOrder?: string;
                early?: string;
            };
            partitions: {
                /** @description The source topic. It is included if there are several sources. */
                source?: string;
                partition: number;
                /**
                 * Format: date-time
                 * @description The partition's current arrival time.
                 */
                arrival?: string;
                /**
                 * Format: date-time
                 * @description The newest event time that the partition has seen.
                 */
                newest?: string;
                /** Format: date-time */
                watermark?: string;
                /** @description The number of records that have not been read yet. */
                lag: number;
                /** @description The number of records read. This count and the other counts start when the current owner takes over the partition. */
                in: number;
                /** @description The number of rows produced. */
                out: number;
                adjusted: number;
                /** @description The number of records that were dropped or sent to the topic for late records. */
                dropped: number;
            }[];
            /** @description Every query that has windows. It is included if there are several. */
            steps?: {
                name?: string;
                size?: string;
                hop?: string;
                months?: number;
                ends?: string[];
                /** @description The partitions whose watermarks close the windows of this query. */
                partitions?: number;
                windows: components["schemas"]["TimeWindow"][];
            }[];
            /** @description A sample of recent records, newest last. Records are sampled only while a client is polling this endpoint. */
            sample: {
                /**
                 * Format: date-time
                 * @description The event time of the record.
                 */
                event: string;
                /** Format: date-time */
                arrival: string;
                key: string;
                partition: number;
                offset: number;
                /** @enum {unknown} */
                ruling: "in_time" | "accepted" | "adjusted" | "dropped" | "side_output";
                /** @enum {unknown} */
                reason?: "late" | "out_of_order" | "early" | "past_grace";
            }[];
        };
        TimeWindow: {
            /** Format: date-time */
            end: string;
            /** Format: date-time */
            start: string;
            closed: boolean;
            records: number;
            /** @description True if the window began before the pipeline did. */
            partial?: boolean;
            /** @description The number of groups. It is omitted if the groups were not counted. */
            keys?: number;
            /** @description The number of rows that the window produced when it closed. */
            rows?: number;
        };
        Explanation: {
            text: string;
            detail?: unknown;
            graph?: components["schemas"]["PipelineGraph"];
        };
        /** @description The stages of a pipeline, as one tree for each output. Only `explain` returns the graph. */
        PipelineGraph: {
            /** @description Each stage comes after its inputs. */
            stages: components["schemas"]["PipelineStage"][];
            /** @description The number of partitions that did not report, and are therefore missing from the figures. */
            missingPartitions?: number;
        };
        PipelineStage: {
            /** @description The position in `stages`, from 1. */
            id: number;
            /** @enum {unknown} */
            kind: "source" | "select" | "window" | "partialWindow" | "join" | "analytic" | "pattern" | "actor" | "union" | "shuffle" | "output";
            title: string;
            /** @description The IDs of the stages whose rows this stage reads. The left side of a join comes first. */
            inputs?: number[];
            /** @description What the stage does, for people to read. The wording may change. */
            details?: {
                name: string;
                text: string;
            }[];
            /** @description Sums over all partitions. The counts restart when a partition restarts or moves to another node. The rates are averages over about the last minute. */
            figures?: {
                rowsIn: number;
                rowsOut: number;
                rowsInPerSecond: number;
                rowsOutPerSecond: number;
                /** @description It is included if the stage keeps state. */
                state?: {
                    keys?: number;
                    memoryBytes: number;
                    spilledBytes: number;
                };
            };
        };
        PoolList: {
            pools: components["schemas"]["Pool"][];
            /** @description With `scope=cluster`, the nodes that did not respond within 2 seconds. */
            missingNodes?: string[];
        };
        Pool: {
            node: string;
            name: string;
            /** @description What the pool limits. */
            description: string;
            /**
             * @description What a place of the pool is.
             * @enum {unknown}
             */
            unit: "items" | "bytes";
            /** @description Places that all callers share. */
            size: number;
            /** @description Further places that only admins can use. */
            reserved: number;
            /** @description Places in use. In some pools, one large request can exceed the size. */
            used: number;
            /** @description Requests that are waiting for places. */
            waiting: number;
            /** @description Requests that were refused since the node started. */
            refused: number;
            /** @description Number of callers that have places. */
            holderCount: number;
            /** @description The ten callers with the most places, largest first. */
            holders: components["schemas"]["PoolHolder"][];
        };
        PoolHolder: {
            /** @enum {unknown} */
            kind: "admin" | "user" | "device" | "address";
            name: string;
            used: number;
        };
        ProblemList: {
            problems: components["schemas"]["ListedProblem"][];
            dismissed: components["schemas"]["ListedProblem"][];
            /** @description The parts of the hub that did not answer, with the reasons. The list may lack their problems. */
            unchecked?: {
                [key: string]: string;
            };
        };
        ListedProblem: {
            /** @description Follows from `code` and `subject`. */
            id: string;
            /** @description The kind of cause. It never changes. */
            code: string;
            /** @description What has the problem, such as `pipeline daily`. */
            subject: string;
            /** @enum {string} */
            severity: "critical" | "major" | "minor";
            message: string;
            action: string;
            details?: string[];
            /** @description The number of devices, partitions, nodes or windows that have the problem. */
            affected?: number;
            /** @description The number of records or attempts that have failed. */
            events?: number;
            /** @description Up to 100 of the devices that have the problem. */
            devices?: string[];
            /** @description The nodes that report the problem, unless all nodes do. */
            nodes?: string[];
            dismissal?: {
                /** @description Limited users do not get it. */
                by?: string;
                /** Format: date-time */
                at: string;
            };
        };
        Provisioning: {
            idScope: string;
            /** @description The host name at which devices register. */
            hostName: string;
        };
        /** @description Allows one device to register. Lists leave out `registrationState`. */
        Enrollment: {
            /** @description In a PUT, it can be left out. */
            registrationId?: string;
            /** @description The ID of the device that is created (default: the registration ID). */
            deviceId?: string;
            attestation: components["schemas"]["Attestation"];
            /** @enum {unknown} */
            provisioningStatus?: "enabled" | "disabled";
            capabilities?: components["schemas"]["Capabilities"];
            initialTwin?: components["schemas"]["InitialTwin"];
            reprovisionPolicy?: components["schemas"]["ReprovisionPolicy"];
            /** @enum {unknown} */
            allocationPolicy?: "hashed" | "static" | "geoLatency" | "custom";
            /** @description The host names of the hubs to choose from (default: all linked hubs). */
            iotHubs?: string[];
            /** @description The hub of the `static` allocation policy. */
            iotHubHostName?: string;
            customAllocationDefinition?: components["schemas"]["CustomAllocation"];
            registrationState?: components["schemas"]["Registration"];
            /** @description Kept for clients; it has no effect. */
            optionalDeviceInformation?: unknown;
            /** @description Devices can get a certificate from the hub's CA when they register. An update without this member keeps the stored value. */
            issueCertificates?: boolean;
            /** @description How long an issued certificate is valid, such as `90d` (the default) or `12h`. It requires `issueCertificates`. */
            certificateValidity?: string;
            /** @description Kept for clients; it has no effect. */
            credentialPolicy?: unknown;
            /** @description Read-only. The text includes its quotes. */
            etag?: string;
            /** @description Only in the response to a PUT: how the enrollment lets a device influence a tag that a device group depends on. */
            warnings?: string[];
            /** Format: date-time */
            createdDateTimeUtc?: string;
            /** Format: date-time */
            lastUpdatedDateTimeUtc?: string;
        };
        /** @description Allows all devices with a derived key, or with a certificate from one CA, to register. */
        EnrollmentGroup: {
            /** @description In a PUT, it can be left out. */
            enrollmentGroupId?: string;
            attestation: components["schemas"]["Attestation"];
            /** @enum {unknown} */
            provisioningStatus?: "enabled" | "disabled";
            capabilities?: components["schemas"]["Capabilities"];
            initialTwin?: components["schemas"]["InitialTwin"];
            reprovisionPolicy?: components["schemas"]["ReprovisionPolicy"];
            /** @enum {unknown} */
            allocationPolicy?: "hashed" | "static" | "geoLatency" | "custom";
            /** @description The host names of the hubs to choose from (default: all linked hubs). */
            iotHubs?: string[];
            /** @description The hub of the `static` allocation policy. */
            iotHubHostName?: string;
            customAllocationDefinition?: components["schemas"]["CustomAllocation"];
            /** @description Give the group's credentials to existing devices that the group did not create. An update without this member keeps the stored value. */
            adoptExisting?: boolean;
            /** @description Kept for clients; it has no effect. */
            optionalDeviceInformation?: unknown;
            /** @description Devices can get a certificate from the hub's CA when they register. An update without this member keeps the stored value. */
            issueCertificates?: boolean;
            /** @description How long an issued certificate is valid, such as `90d` (the default) or `12h`. It requires `issueCertificates`. */
            certificateValidity?: string;
            /** @description Kept for clients; it has no effect. */
            credentialPolicy?: unknown;
            /** @description Read-only. The text includes its quotes. */
            etag?: string;
            /** @description Only in the response to a PUT: how the enrollment lets a device influence a tag that a device group depends on. */
            warnings?: string[];
            /** Format: date-time */
            createdDateTimeUtc?: string;
            /** Format: date-time */
            lastUpdatedDateTimeUtc?: string;
        };
        Attestation: {
            /** @enum {unknown} */
            type: "symmetricKey" | "x509" | "tpm";
            symmetricKey?: {
                primaryKey?: string;
                secondaryKey?: string;
            };
            /** @description An individual enrollment has `clientCertificates`, and a group has `signingCertificates`. `caReferences` is refused. */
            x509?: {
                clientCertificates?: components["schemas"]["EnrolledCertificates"];
                signingCertificates?: components["schemas"]["EnrolledCertificates"];
            };
            tpm?: {
                /** @description A TPM2B_PUBLIC in base64. */
                endorsementKey?: string;
                storageRootKey?: string;
            };
        };
        EnrolledCertificates: {
            primary?: components["schemas"]["EnrolledCertificate"];
            secondary?: components["schemas"]["EnrolledCertificate"];
        };
        EnrolledCertificate: {
            /** @description PEM, base64 of PEM, or base64 of DER. It is returned only with the secrets, as base64 of DER. */
            certificate?: string;
            /** @description For an individual enrollment, a thumbprint can replace the certificate. In an update, a thumbprint names the stored certificate to keep. */
            info?: {
                subjectName?: string;
                issuerName?: string;
                sha1Thumbprint?: string;
                sha256Thumbprint?: string;
                serialNumber?: string;
                /**
                 * Format: date-time
                 * @description An unknown date is in the year 1.
                 */
                notBeforeUtc?: string;
                /** Format: date-time */
                notAfterUtc?: string;
                version?: number;
            };
        };
        InitialTwin: {
            tags?: JSONObject;
            properties?: {
                desired?: JSONObject;
            };
        };
        ReprovisionPolicy: {
            /** @description Choose the hub again when the device registers again (default: true). */
            updateHubAssignment?: boolean;
            /** @description Keep the twin. If false, the twin is reset to the initial twin (default: true). */
            migrateDeviceData?: boolean;
        };
        CustomAllocation: {
            /** @description A response without secrets has `****` in place of the URL's secret part. Sending such a URL back keeps the stored URL. */
            webhookUrl?: string;
            apiVersion?: string;
        };
        /** @description Where a device was assigned, and the result of its latest attempt to register. */
        Registration: {
            registrationId: string;
            /** @description Absent if the device has an individual enrollment. */
            enrollmentGroupId?: string;
            /** @enum {unknown} */
            attestationType?: "symmetricKey" | "x509" | "tpm";
            /** @enum {unknown} */
            status: "assigning" | "assigned" | "failed";
            /** @enum {unknown} */
            substatus?: "initialAssignment" | "deviceDataMigrated" | "deviceDataReset" | "reprovisionedToInitialAssignment";
            assignedHub?: string;
            deviceId?: string;
            /** @description Why the hub was chosen. */
            allocationReason?: string;
            errorCode?: number;
            errorMessage?: string;
            /** @description What the allocation webhook returned for the device. */
            payload?: unknown;
            /** @description The text includes its quotes. */
            etag?: string;
            /** Format: date-time */
            createdDateTimeUtc?: string;
            /** Format: date-time */
            lastUpdatedDateTimeUtc?: string;
        };
        /**
         * @description `create` and `createOrUpdate` skip an object that is already stored with the same content. `updateIfMatchETag` compares each object's `etag`.
         * @enum {unknown}
         */
        EnrollmentBulkMode: "create" | "createOrUpdate" | "update" | "updateIfMatchETag" | "delete";
        EnrollmentBulkResult: {
            /** @description True if no object failed. */
            isSuccessful: boolean;
            /** @description The number of objects that were already stored with the same content. */
            unchanged: number;
            errors: {
                /** @description The object's place in the request, from 0. */
                index: number;
                registrationId?: string;
                enrollmentGroupId?: string;
                /** @description The HTTP status that a request for this object alone would have. */
                status: number;
                code: string;
                /** @description The number of the error in Azure. */
                errorCode: number;
                /** @description The error message. */
                errorStatus: string;
            }[];
        };
        /** @description The reference data that the query may join, by name. */
        DeclaredReferences: {
            [key: string]: {
                /** @description In a request only: the data. Without `rows` and `topic`, the pipeline keeps the data that it has. */
                rows?: JSONObject[];
                /** @description The name of the file that the rows were read from. */
                file?: string;
                /** @description The types of columns by name: `text` or `number`. They apply to `rows` and to later uploads. */
                types?: {
                    [key: string]: string;
                };
                /** @description A compacted topic whose newest record of each key is a row. */
                topic?: string;
                /** @description The URL of the schema registry for the topic's records. The default is the pipeline's registry. */
                registry?: string;
            };
        };
        Reference: {
            name: string;
            file?: string;
            topic?: string;
            /** @description The declared types of columns. */
            types?: {
                [key: string]: string;
            };
            /** @description The number of the newest version, or 0 if there is no data yet. */
            version: number;
            /** Format: date-time */
            updated?: string;
            rowCount: number;
            /** @description The size of the rows as JSON. */
            bytes: number;
            /** @description The number of stored versions, including the old ones that a recovery may need. */
            keptVersions: number;
            /** @description Why the topic, some of its records, or the shapes of some rows cannot be used. */
            problem?: string;
            effects?: components["schemas"]["Effects"];
            /** @description After an upload: some partitions have not confirmed the version yet. */
            pending?: boolean;
            /** @description After an upload: the cells whose types are doubtful, and the join keys and shapes that match nothing. */
            warnings?: string[];
            columns?: {
                name: string;
                types: string[];
            }[];
            rows?: JSONObject[];
        };
        Repair: {
            id: string;
            /** Format: date-time */
            from: string;
            /** Format: date-time */
            to: string;
            dryRun?: boolean;
            presentTwins?: boolean;
            /** Format: date-time */
            created: string;
            /** @description The request is for the doubtful windows, so the hub has set `from` and `to`. They are equal if there were no such windows. */
            doubtful?: boolean;
            accept?: boolean;
            force?: boolean;
            /** @description The later pipelines that have a request with the same ID, in the order of their repairs. */
            chain?: string[];
            /** @description The number of ranges of windows that the request has accepted. */
            accepted?: number;
            /** @description The request has accepted what a restore has done to a pipeline without windows. */
            acceptedRestore?: boolean;
            totals?: components["schemas"]["ColumnTotal"][];
            /** @enum {string} */
            state: "running" | "done" | "canceled" | "failed";
            percent: number;
            /** @description Why the repair waits, or has failed. */
            cause?: string;
            added: number;
            changed: number;
            withdrawn: number;
            unchanged: number;
            /** @description The added and changed rows that lack some input. */
            incomplete?: number;
            /** @description The values that have become NULL. */
            emptied?: number;
            kept?: components["schemas"]["KeptRows"][];
            /** @description The input that was not used as it was sent. */
            warnings?: string[];
            /** @description The warnings that need attention, as problems. */
            findings?: components["schemas"]["Problem"][];
            /**
             * Format: date-time
             * @description The end of the first window that was still open. The hub repairs the open windows when they close, except after a dry run.
             */
            openFrom?: string;
        };
        /** @description The sum of a numeric column over the rows that a request has compared. */
        ColumnTotal: {
            table: string;
            column: string;
            before: number;
            after: number;
        };
        /** @description Windows whose rows may be wrong or missing. They end between `from` and `to`. */
        DoubtfulWindows: {
            table: string;
            /** @description Missing if the rows of all devices are in doubt. */
            device?: string;
            /**
             * Format: date-time
             * @description Missing if the windows begin with the table.
             */
            from?: string;
            /** Format: date-time */
            to: string;
            /** @enum {string} */
            rowState: "pending" | "outdated" | "incomplete";
            /** @description A code, such as `input-changed`, `beyond-repair`, `query-changed`, `needs-reread`, `values-removed`, `input-lost` or `restored`. */
            cause: string;
            /** @description The code of the reason why a repair has kept the rows, such as `empties-value`. */
            obstacle?: string;
            /** @description The cause and the obstacle, in words that can follow "because". */
            reason: string;
            /** @description The pipeline that needs the remedy. It can be an earlier pipeline of the chain. */
            pipeline: string;
            /** @enum {string} */
            remedy: "wait" | "reread" | "repair" | "force" | "accept";
            /** @description The command of the remedy. */
            command: string;
        };
        /** @description Windows that could not be repaired. They end between `from` and `to`. */
        KeptRows: {
            reason: string;
            /** Format: date-time */
            from: string;
            /** Format: date-time */
            to: string;
            /** @description The code of the reason. `empties-value` and `withdraws-row` give way to `force`. */
            code?: string;
            /** @description The number of rows that stay as they are, or 0 if it is unknown. */
            rows: number;
            /**
             * Format: date-time
             * @description The time of the newest attempt.
             */
            at: string;
        };
        /** @description The numbers of rows and `kept` refer to automatic repairs. Each request has its own numbers. */
        RepairStatus: {
            /** @description Ranges of closed windows that wait for a repair. */
            due: number;
            /** @description Ranges of windows that will be repaired after they close. */
            open: number;
            /** @description Why the repairs do not advance. */
            problem?: string;
            /** @description The number of automatic repairs. */
            repairs: number;
            /** Format: date-time */
            newest?: string;
            added: number;
            changed: number;
            withdrawn: number;
            unchanged: number;
            /** @description The added and changed rows that lack some input. */
            incomplete?: number;
            /** @description The values that have become NULL. */
            emptied?: number;
            /** @description The doubtful windows that a repair has kept. */
            kept?: components["schemas"]["KeptRows"][];
            /** @description The input that was not used as it was sent. */
            warnings?: string[];
            /** @description The warnings that need attention, as problems. */
            findings?: components["schemas"]["Problem"][];
            /** @description Up to five devices that keep sending late readings. */
            devices?: string[];
            /** @description The last ten requests, the oldest first. */
            requests?: components["schemas"]["Repair"][];
        };
        /** @enum {string} */
        ResourceKind: "topic" | "type" | "webhook" | "route" | "enrichment" | "routing" | "pipeline" | "sink" | "alarm" | "dashboard" | "mqtt-rule" | "sensor-rule";
        ResourceRef: {
            kind: components["schemas"]["ResourceKind"];
            name: string;
        };
        ResourceLink: {
            kind: components["schemas"]["ResourceKind"];
            name: string;
            /** @description A field of the topic, or `*` for all fields. The topic `devices` stands for the readings of devices. */
            field?: string;
            /** @description The condition of the devices that the link concerns. */
            devices?: string;
            /** @description The topic whose fields a provided `*` stands for. */
            copies?: string;
            /** @description The part of the resource that has the link, such as a panel. */
            part?: string;
        };
        ResourceUse: {
            by: components["schemas"]["ResourceRef"];
            kind: components["schemas"]["ResourceKind"];
            name: string;
            /** @description A field of the topic, or `*` for all fields. The topic `devices` stands for the readings of devices. */
            field?: string;
            /** @description The condition of the devices that the link concerns. */
            devices?: string;
            /** @description The part of the resource that has the link, such as a panel. */
            part?: string;
            writes?: boolean;
        };
        Resource: {
            kind: components["schemas"]["ResourceKind"];
            name: string;
            etag: string;
            /** @description The file of the resource, without defaults and secrets. */
            yaml?: string;
            files?: {
                name: string;
                text?: string;
                /** @description Replaces the text of a picture or of reference data. */
                sum?: string;
            }[];
            /** @description Why `yaml` is not the whole definition. */
            problem?: string;
            origin: {
                /** @description The folder that has applied the resource. */
                folder?: string;
                /** @description The resource was changed since then. */
                edited?: boolean;
                /** @description A node's configuration has the resource. */
                configured?: boolean;
            };
            reads?: components["schemas"]["ResourceLink"][];
            provides?: components["schemas"]["ResourceLink"][];
            /** @description Not in a list. */
            providers?: components["schemas"]["ResourceRef"][];
            /** @description Not in a list. */
            usedBy?: components["schemas"]["ResourceUse"][];
        };
        /** @description What the request has changed. Only the response to a change has this member. */
        Effects: components["schemas"]["Effect"][];
        Effect: {
            kind: string;
            name: string;
            /** @enum {string} */
            result: "created" | "updated" | "unchanged" | "deleted";
            etag?: string;
            /** @description An empty value stands for the default. */
            changes?: {
                key: string;
                from: string;
                to: string;
            }[];
            costs?: string[];
            /** @description The data that the change deletes or restarts. */
            losses?: string[];
            /** @description The other resources that lose what they read. */
            breaks?: string[];
            warnings?: string[];
        };
        Route: {
            name: string;
            source?: string;
            condition?: string;
            /** @description Each endpoint is `events`, `topic:NAME` or `webhook:NAME`. */
            endpoints: string[];
            enabled?: boolean;
            /** @description The number of messages that have matched since the node started. */
            matched?: number;
        };
        Enrichment: {
            key: string;
            value: string;
            endpoints: string[];
        };
        Webhook: {
            name: string;
            url: string;
            /** @description True if an Authorization header is configured for the webhook. */
            authorized?: boolean;
            /** @enum {unknown} */
            state?: "delivering" | "retrying" | "idle";
            cause?: string;
            /** @description The number of messages that are waiting to be posted. */
            lag?: number;
            delivered?: number;
            deadLetters?: number;
        };
        WebhookInput: {
            name: string;
            url: string;
            /** @description The value of the Authorization header. The API never returns it. */
            authorization?: string;
        };
        Routing: {
            effects?: components["schemas"]["Effects"];
            fallback: boolean;
            /** @description Whether telemetry updates lastActivityTime in the twins topic every minute instead of every hour. */
            twinActivity: boolean;
            /** @description Whether Event Hubs consumers receive twin, lifecycle, connection and job events without a route. */
            systemEvents: boolean;
            routes: components["schemas"]["Route"][];
            enrichments: components["schemas"]["Enrichment"][];
            webhooks: components["schemas"]["Webhook"][];
            endpoints: {
                name: string;
                copies: number;
                suspended?: boolean;
                cause?: string;
                /** @description The number of messages that the webhook has not accepted yet. */
                waiting?: number;
                /**
                 * Format: date-time
                 * @description When the oldest waiting message was routed. It is omitted if no message is waiting.
                 */
                oldest?: string;
            }[];
            /** @description Message counts by routing result. */
            messages: {
                [key: string]: number;
            };
        };
        RoutingChange: {
            fallback?: boolean;
            /** @description Whether telemetry updates lastActivityTime in the twins topic every minute instead of every hour. */
            twinActivity?: boolean;
            /** @description Whether Event Hubs consumers receive twin, lifecycle, connection and job events without a route. */
            systemEvents?: boolean;
            routes?: components["schemas"]["Route"][];
            enrichments?: components["schemas"]["Enrichment"][];
            webhooks?: components["schemas"]["WebhookInput"][];
        };
        RoutingTest: {
            source?: string;
            deviceId: string;
            moduleId?: string;
            properties?: {
                [key: string]: string;
            };
            systemProperties?: {
                [key: string]: string;
            };
            body?: string;
            /** @description A route to test on its own, instead of the hub's routes. */
            route?: components["schemas"]["Route"];
        };
        RoutingVerdict: {
            result: string;
            routes: {
                name: string;
                matched: boolean;
                reason: string;
                endpoints: string[];
            }[];
            copies: {
                topic: string;
                headers: {
                    [key: string]: string;
                };
            }[];
        };
        SchemaRegistry: {
            url: string;
            /**
             * @description The credentials themselves are never returned.
             * @enum {unknown}
             */
            authentication: "none" | "basic" | "bearer";
            /** @description True if the registry has its own CA. */
            ownCa: boolean;
            /** @description How many of the registry's schemas the hub has stored. */
            schemas: number;
            effects?: components["schemas"]["Effects"];
            /** @description Each entry is `pipeline NAME` or `sink NAME`. */
            usedBy: string[];
        };
        SensorRule: {
            name?: string;
            /** @description The device ID of the gateway, `login/NAME` for a shared login, or `login/*` for all shared logins. */
            via: string;
            /** @description A topic filter, with `{deviceId}` at the level that names the sensor. */
            template: string;
            /** @description Filters or templates of topics that stay the gateway's own. */
            ignore?: string[];
            /** @description What names the sensor: a member of the payload, a `{placeholder}` of the template, or `{key}`. A list has the parts of a name. */
            nameFrom?: string | string[];
            /** @description The array whose elements have that member, or the object whose keys are `{key}`. */
            each?: string;
            /** @description The beginning of the IDs of new devices. */
            prefix?: string;
            /** @description The most devices that the rule may create. */
            create?: number;
            /** @description The tags of new devices. */
            tags?: JSONObject;
        };
        SensorRuleStatus: {
            name: string;
            /** @description The device ID of the gateway, `login/NAME` for a shared login, or `login/*` for all shared logins. */
            via: string;
            /** @description A topic filter, with `{deviceId}` at the level that names the sensor. */
            template: string;
            /** @description Filters or templates of topics that stay the gateway's own. */
            ignore?: string[];
            /** @description What names the sensor: a member of the payload, a `{placeholder}` of the template, or `{key}`. A list has the parts of a name. */
            nameFrom?: string | string[];
            /** @description The array whose elements have that member, or the object whose keys are `{key}`. */
            each?: string;
            /** @description The beginning of the IDs of new devices. */
            prefix?: string;
            /** @description The most devices that the rule may create. */
            create: number;
            /** @description The tags of new devices. */
            tags?: JSONObject;
            /** @description The number of the rule's sensors. */
            sensors: number;
            /** @description How many of them count toward `create`. */
            created: number;
            problems?: string[];
            /** @description By outcome: stored, disabled, skipped, unassigned, taken, limit, unnamed, unmatched or failed. */
            outcomes: {
                [key: string]: components["schemas"]["SensorOutcome"];
            };
        };
        SensorOutcome: {
            /** @description Since the rule was changed or the nodes started. */
            messages: number;
            /** Format: date-time */
            last: string;
            /** @description Recent names, or the topics of messages without a name. */
            names?: string[];
            error?: string;
        };
        SensorAssignment: {
            rule: string;
            /** @description The sensor's name, as the gateway spells it. */
            name: string;
            deviceId: string;
            generationId?: string;
            via: string;
            viaGenerationId?: string;
            /** @description Whether a rule created the device. */
            created: boolean;
        };
        SensorReport: {
            rules: components["schemas"]["SensorRuleStatus"][];
            assignments?: components["schemas"]["SensorAssignment"][];
        };
        SensorPresets: {
            presets: {
                [key: string]: components["schemas"]["SensorRule"][];
            };
        };
        SensorList: {
            deviceIds: string[];
        };
        SensorChange: {
            effects?: components["schemas"]["Effects"];
            /** @enum {string} */
            result: "created" | "updated" | "unchanged" | "deleted" | "assigned" | "unassigned";
            /** @description After an assignment: the other device that had the sensor's name. That device keeps the readings so far. */
            previous?: string;
            warnings?: string[];
        };
        DeviceSensors: {
            sensor?: {
                /** @description The sensor's name, as the gateway spells it. */
                name: string;
                /** @description The gateway, unless it is outside the user's group. */
                via?: string;
                /** @description Whether the device has ever had a connection of its own. */
                connects: boolean;
            };
            /** @description The rules whose gateway the device is. A limited user gets none. */
            rules?: string[];
        };
        TopicSeries: {
            /** @description False if the node stopped reading after 20 seconds, so that rows may be missing. */
            complete: boolean;
            /** @description Number of rows in the range. */
            count: number;
            /** @description Number of those rows that belong to the requested groups. */
            selected: number;
            /** @description Number of rows in the range whose value is not a number or a boolean. */
            withoutValue: number;
            /** @description The time of some rows is the end of their window. The range has those that end after `from`, and at or before `to`. */
            byWindow?: boolean;
            /** @description Number of rows in the range that are early or corrected results of a window. */
            revisions: number;
            /** @description Number of rows in the range that were left out, because they were replaced or withdrawn. */
            replaced?: number;
            /** @description The periods of a result table whose rows may be wrong or missing. */
            doubts?: components["schemas"]["DoubtfulPeriod"][];
            warnings?: components["schemas"]["ResultWarning"][];
            /** @description Number of records that were written in the range, but are not JSON objects or have no time in the time column. */
            unreadable: number;
            /** @description Length of an interval in milliseconds. */
            step: number;
            /** @description The points of all rows in the range. */
            all: components["schemas"]["SeriesPoint"][];
            lines: {
                group: string;
                points: components["schemas"]["SeriesPoint"][];
            }[];
            /** @description The first 100 groups. Rows without a group form the group with the empty name. */
            groups: {
                group: string;
                count: number;
                min: number;
                max: number;
                sum: number;
            }[];
            /** @description Number of groups that match `find`, up to 20,000. */
            groupCount: number;
            /** @description True if further groups exist. Their rows count in `all`, but the groups are not listed. */
            moreGroups: boolean;
            /** @description The newest rows, newest first. */
            rows: components["schemas"]["SeriesRow"][];
        };
        /** @description The values in one interval of time. */
        SeriesPoint: {
            /** @description Time of the oldest row, in milliseconds since 1970. */
            first: number;
            /** @description Time of the newest row, in milliseconds since 1970. */
            last: number;
            count: number;
            min: number;
            max: number;
            sum: number;
        };
        SeriesRow: {
            /** @description In milliseconds since 1970. */
            time: number;
            partition: number;
            offset: number;
            /** @description The columns of the row. A number that a double cannot hold is a string. */
            values: JSONObject;
            /** @description For the row of a window: its start and its end, in milliseconds since 1970. */
            period?: number[];
            /** @description True if long values were cut, or if columns were left out. */
            shortened?: boolean;
        };
        SignInCode: {
            code: string;
            /** Format: date-time */
            expires: string;
        };
        NewSession: {
            role: components["schemas"]["Role"];
            topics?: components["schemas"]["TopicPatterns"];
            devices?: components["schemas"]["DeviceGroup"];
            rights: ("signed-in" | "read-topics" | "read-hub" | "operate" | "administer")[];
            /** @description The operations that the user may call, named as in the metric `gemello_api_requests_total`. */
            operations: string[];
            /** @description Send this value in the `x-gemello-session` header. */
            key: string;
            actor: string;
            person?: components["schemas"]["PersonLabel"];
            /**
             * Format: date-time
             * @description When the session expires. It ends earlier after 30 minutes without a request.
             */
            expires: string;
        };
        Session: {
            role: components["schemas"]["Role"];
            topics?: components["schemas"]["TopicPatterns"];
            devices?: components["schemas"]["DeviceGroup"];
            rights: ("signed-in" | "read-topics" | "read-hub" | "operate" | "administer")[];
            /** @description The operations that the user may call, named as in the metric `gemello_api_requests_total`. */
            operations: string[];
            person?: components["schemas"]["PersonLabel"];
            /** @description The user's name. The holder of the admin token is `admin`, and a person from single sign-on is `sso:NAME:ID`. */
            actor: string;
            /** Format: date-time */
            expires?: string;
        };
        /** @description One of `postgres`, `files`, `webhook`, `email`, `action`, `mqtt` and `kafka` selects the kind of the sink. Options of other kinds are rejected. */
        SinkDefinition: {
            /** @description The name of the sink. In a request, it must be absent or equal to the name in the path. */
            name?: string;
            /** @description Topic whose records the sink delivers. Required unless `alarms` is set. */
            topic?: string;
            /** @description Where a new sink starts: start, now, a time or a duration such as 1h (default: start, and now for actions, MQTT and alarms). */
            from?: string;
            /** @description Instead of a topic, deliver the alarms of the rules that name this sink, unless they are muted. Only for `email` and `webhook`. */
            alarms?: boolean;
            /** @description Address of the console in the links to alarms (default: from hostnames and listeners.admin). */
            consoleUrl?: string;
            /** @description URL of the PostgreSQL database that receives the rows. Never returned in responses. */
            postgres?: string;
            /** @description Table that receives the rows, as NAME or SCHEMA.NAME (default: the topic's name). */
            table?: string;
            /** @description Columns that identify a row: PostgreSQL updates the row that has the same values, and `quiet` posts one alert for each key. With `upsert`, the hub sets them. */
            key?: string[];
            /** @description Column types that override the inferred types, such as n:bigint,time:timestamptz. */
            columns?: string;
            /** @description Where files are written: a folder below archive.dir, s3://BUCKET/PREFIX, or the SAS URL of an Azure container. Only a folder is returned in responses. */
            files?: string;
            /** @description Format of files: parquet (the default), csv or jsonl. Format of Kafka records: json (the default), avro or connect-json. */
            format?: string;
            /** @description How long a file collects rows before it is closed (default: 5m). */
            every?: string;
            /** @description Size at which a file is closed (default: 128MiB). */
            fileSize?: string;
            /** @description With on, files have columns for each row's identity, version and withdrawal, and with off they do not. The default is what the sink has. For a new sink, it is on if a pipeline with repair or GRACE writes the topic. */
            versions?: string;
            /** @description URL of the S3 server, for services other than Amazon S3. */
            s3Endpoint?: string;
            /** @description Region of the S3 bucket. */
            s3Region?: string;
            /** @description Access key ID for the S3 bucket. */
            s3AccessKey?: string;
            /** @description How requests name the bucket: virtual (BUCKET.HOST), path (HOST/BUCKET) or auto, which is the default. */
            s3Addressing?: string;
            /** @description Session token that belongs to a temporary access key. Never returned in responses. */
            s3SessionToken?: string;
            /** @description Secret access key for the S3 bucket. Never returned in responses. */
            s3SecretKey?: string;
            /** @description URL that the rows are posted to. Never returned in responses. */
            webhook?: string;
            /** @description Value of the Authorization header of each post, or none to remove the stored value. Never returned in responses. */
            authorization?: string;
            /** @description Secret that signs each post, as Standard Webhooks describes. Never returned in responses. */
            secret?: string;
            /** @description Further headers of each post, with one NAME: VALUE on each line, or none to remove the stored headers. Never returned in responses. */
            headers?: string;
            /** @description Template for the body of each post or MQTT message, as JSON or plain text with placeholders. */
            template?: string;
            /** @description Post at most one alert for each key in this time, such as 10m. */
            quiet?: string;
            /** @description Post each change of an alarm at once and on its own, however many alarms change together. */
            separate?: boolean;
            /** @description E-mail addresses that receive the alarms. */
            email?: string[];
            /** @description Sender of the e-mails (default: the mail server's user name if that is an address, or else gemello at the hub's host name). */
            sender?: string;
            /** @description Mail server: smtp://[USER@]HOST[:587] for STARTTLS, or smtps://[USER@]HOST[:465] for implicit TLS. Never returned in responses. */
            smtp?: string;
            /** @description Password of the mail server's user. Never returned in responses. */
            smtpPassword?: string;
            /** @description PEM certificates of the CAs that the mail server's certificate is checked against, or none to use the system's CAs again. Never returned in responses. */
            smtpCa?: string;
            /** @description Send e-mails without TLS, to a relay that needs no password. */
            smtpPlain?: boolean;
            /** @description Time zone of the times in the e-mails, such as Europe/Rome (default: UTC). */
            timeZone?: string;
            /** @description Up to 10 tags of the device that each e-mail shows, such as `site` or `place.room`. */
            tags?: string[];
            /** @description What each row does to its device: twin, command or method. */
            action?: string;
            /** @description Age after which a row no longer causes an action or an MQTT message (default: 5m for actions, no limit for MQTT). */
            maxAge?: string;
            /** @description MQTT topic of each command or method call of an action, with placeholders such as `cmnd/{{deviceId}}/POWER`. */
            mqttTopic?: string;
            /** @description MQTT topic on which the device responds to a method call that has an MQTT topic. */
            mqttResponseTopic?: string;
            /** @description Maximum rate of actions for each device, such as 10/s, 1/m or 5/10m (default: 100/10s). */
            rate?: string;
            /** @description Let Kafka clients write to the topic of an action or an MQTT sink, and so control devices. */
            allowWriters?: boolean;
            /** @description MQTT topic that each row is published to, with placeholders such as `results/{{deviceId}}`. The first level must not have a placeholder. The hub needs `mqtt.broker`. */
            mqtt?: string;
            /** @description Publish retained messages, so that a new subscriber gets the last row of each MQTT topic. */
            retain?: boolean;
            /** @description Quality of service of the MQTT messages: 0, 1 or 2 (default: 1). */
            qos?: string;
            /** @description Brokers of the Kafka cluster that receives the records, as HOST:PORT separated by commas, or local for the hub's own log. */
            kafka?: string;
            /** @description Kafka topic that receives the records, which must exist unless the sink has `upsert` (default: the name of the sink's topic). */
            kafkaTopic?: string;
            /** @description URL of the Schema Registry for the format avro, with USER:PASSWORD@ if the registry needs them. Responses have the URL without the credentials. */
            registry?: string;
            /** @description Write a result table as upserts, with each row's group and window as the key, and a tombstone for a withdrawn row. */
            upsert?: boolean;
            /** @description Write to Kafka without transactions, for a service that has none; records can then arrive twice. */
            atLeastOnce?: boolean;
            /** @description Connect to the Kafka brokers with TLS; a CA or a client certificate implies this option. */
            kafkaTls?: boolean;
            /** @description PEM certificates of the CAs that the brokers' certificates are checked against, or none to use the system's CAs again. Never returned in responses. */
            kafkaCa?: string;
            /** @description PEM client certificate for the brokers, or none to remove the stored certificate and its key. Never returned in responses. */
            kafkaCert?: string;
            /** @description PEM private key of the client certificate. Never returned in responses. */
            kafkaKey?: string;
            /** @description SASL mechanism for the brokers: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or AWS_MSK_IAM. */
            kafkaSasl?: string;
            /** @description SASL user name; for OAUTHBEARER this is the client ID, and for AWS_MSK_IAM the access key ID. */
            kafkaUser?: string;
            /** @description SASL password; for OAUTHBEARER this is the client secret, and for AWS_MSK_IAM the secret access key. Never returned in responses. */
            kafkaPassword?: string;
            /** @description Fixed OAUTHBEARER token, or the session token for AWS_MSK_IAM. Never returned in responses. */
            kafkaToken?: string;
            /** @description URL of the OAuth endpoint that issues OAUTHBEARER tokens through the client credentials grant. */
            kafkaTokenUrl?: string;
            /** @description OAuth scope to request from the token URL. */
            kafkaScope?: string;
            /** @description SASL extensions to send with the OAUTHBEARER token, each as NAME=VALUE. */
            kafkaExtensions?: string[];
        };
        Sink: {
            name: string;
            topic: string;
            /** @description `postgres`, `files`, `webhook`, `email`, `action`, `mqtt` or `kafka`. */
            kind: string;
            /** @description Where the sink delivers, without credentials. */
            destination: string;
            definition: components["schemas"]["SinkDefinition"];
            /** Format: date-time */
            created: string;
            paused: boolean;
            /** @enum {string} */
            state: "starting" | "running" | "retrying" | "waiting" | "paused" | "failed";
            /** @description Why the sink is retrying, is waiting or has failed. */
            cause?: string;
            /**
             * Format: date-time
             * @description When the sink began to retry.
             */
            since?: string;
            /** @description Records that are not delivered yet. A large number is an estimate. Absent unless every partition has a worker. */
            lag?: number;
            /** @description Age of the oldest record that is not delivered yet. */
            lagSeconds?: number;
            /** @description Records delivered since the running nodes started. */
            delivered: number;
            /** @description Records left out on purpose since the running nodes started, for example because of `quiet`, or because an alarm is muted or meant for another sink. */
            skipped: number;
            /** @description Records sent to the dead-letter topic since the running nodes started, without those that a retry has delivered or skipped. */
            deadLetters: number;
            /** @description True if the last 10 or more records have all become dead letters. `warning` has the cause. */
            rejecting?: boolean;
            retry?: components["schemas"]["SinkRetry"];
            /** @description Upper bound of the records that retention deleted before delivery, since an admin last acknowledged such a loss. */
            lost: number;
            /**
             * Format: date-time
             * @description When the last loss was noticed.
             */
            lostAt?: string;
            /** @description Age of the oldest undelivered record as a share, from 0 to 1, of the time for which the topic is expected to keep the record. */
            retentionUsed: number;
            /** @description What an operator should know besides the state, such as a loss of records. */
            warning?: string;
        };
        /** @description The last request to deliver a sink's dead letters again. */
        SinkRetry: {
            id: string;
            /** Format: date-time */
            started: string;
            /**
             * Format: date-time
             * @description Absent while the retry runs.
             */
            finished?: string;
            delivered: number;
            /** @description Records left out because of a newer row with the same key, or because of `quiet`. */
            skipped: number;
            /** @description Records that were rejected again and stay dead letters. */
            rejected: number;
            /** @description Dead letters whose records the topic no longer has. */
            expired: number;
            /** @description Why one of the records was rejected again. */
            cause?: string;
        };
        TestedSink: {
            /** @description Where the sink delivers, without credentials. */
            destination: string;
            /** @description False if only the connection was checked. */
            sent: boolean;
            /** @description What the destination said about the sample, such as 250 OK. */
            answer?: string;
            /** @description Problems that did not make the test fail, such as one refused recipient. */
            notes: string[];
        };
        AppliedSink: {
            effects?: components["schemas"]["Effects"];
            sink: components["schemas"]["Sink"];
            /** @enum {string} */
            result: "created" | "updated" | "unchanged";
            /** @description Consequences of the change, such as what happens to the sink's position. */
            notes: string[];
            /** @description The signing secret that the hub has just generated for a webhook. No later response contains the secret. */
            secret?: string;
        };
        SqlQueryList: {
            /** @description At most 250 queries of each node. */
            queries: components["schemas"]["SqlQuery"][];
            /** @description The number of further waiting queries. */
            omitted?: number;
            /** @description The nodes that did not respond within 2 seconds. */
            missingNodes?: string[];
        };
        SqlQuery: {
            id: string;
            node: string;
            /** @description For a dashboard, the viewer whose request has started the query. */
            user: string;
            /** @description How the query has reached the node, such as `api` or `dashboard`. The command line and the console's SQL page use the API. */
            origin: string;
            /** @description The client's address, or the name of the dashboard. */
            client?: string;
            /** @description The first 4 KiB of the query. */
            text: string;
            textTruncated?: boolean;
            /** @enum {unknown} */
            state: "running" | "waiting";
            /**
             * Format: date-time
             * @description When the query began to wait for its place.
             */
            started: string;
            /** @description The time since `started`. */
            elapsedMs: number;
            /** @description The value of `elapsedMs` at which the node ends the query. */
            timeoutMs: number;
            /** @description The share of its records that the query has read, from 0 to 1. */
            done: number;
        };
        /** @description Set exactly one of `query`, `topic`, `pipeline`, `status` and `metrics`. With `topic`, the other fields work like the parameters for reading the records of a topic. */
        Follow: {
            query?: string;
            topic?: string;
            last?: number;
            /** Format: date-time */
            since?: string;
            after?: string;
            where?: string;
            key?: string;
            partition?: number;
            rate?: number;
            pipeline?: string;
            samples?: boolean;
            status?: boolean;
            metrics?: string[];
            /** @description With `query`: adds the member `$present` to the rows, as in a request for a query. */
            present?: boolean;
            /**
             * @description With `metrics`: `cluster` combines the values of all nodes. The default is `node`.
             * @enum {unknown}
             */
            scope?: "node" | "cluster";
        };
        /** @description A live event for `status`. It contains only the members that have changed, each in full. */
        StatusEvent: {
            status?: components["schemas"]["Status"];
            health?: components["schemas"]["Health"];
            statistics?: {
                devices: number;
                enabled: number;
                disabled: number;
                connected: number;
            };
            pipelines?: components["schemas"]["Pipeline"][];
        };
        /** @description A live event for `metrics`, sent every 5 seconds. */
        MetricsEvent: {
            /** Format: date-time */
            time: string;
            step: string;
            missingNodes?: string[];
            series: {
                name: components["schemas"]["FigureName"];
                labels: {
                    [key: string]: string;
                };
                value: number | null;
            }[];
        };
        Topic: {
            topic: string;
            partitions: number;
            /** @description The difference between the newest and the oldest offset. */
            records: number;
            bytes?: number;
            /** Format: date-time */
            newest?: string;
            /** @description The column that ties the topic's rows to devices or to a tag. It is absent if the topic has no tie. */
            tie?: string;
            /** @description How long the history keeps the topic's records, such as `365d`. It is absent if the topic has no history. */
            history?: string;
            /** @description Each writer is `devices`, `hub`, `alarms`, `pipeline NAME` or `route NAME`. External producers are not listed. */
            writers: string[];
        };
        Traffic: {
            /**
             * Format: date-time
             * @description The start of the first step.
             */
            from: string;
            /**
             * Format: date-time
             * @description The time of the count, which is in the last step.
             */
            until: string;
            /** @description The length of a step in milliseconds. */
            stepMs: number;
            /** @description The number of records in each step, oldest step first. */
            counts: number[];
            /**
             * Format: date-time
             * @description The time of the oldest record. Absent if the log is empty.
             */
            oldest?: string;
            /**
             * Format: date-time
             * @description Present if the counts before this time may be too low, because the log has deleted old records.
             */
            completeFrom?: string;
        };
        Skipped: {
            skipped: number;
        };
        Record: {
            topic: string;
            partition: number;
            offset: number;
            /** Format: date-time */
            timestamp: string;
            key: string | null;
            /** @constant */
            keyEncoding?: "base64";
            value: unknown;
            /**
             * @description How the value is encoded, if it is not JSON.
             * @enum {unknown}
             */
            encoding?: "text" | "base64";
            /** @description Why the value is not in the format that the request has named. */
            unreadable?: string;
            /**
             * @description How the value is compressed. Absent if the value is not compressed.
             * @enum {unknown}
             */
            compression?: "gzip" | "zlib" | "deflate";
            /** @description The content of a compressed value, if the content is text of at most 64 KiB. */
            decompressed?: string;
            headers?: {
                [key: string]: string;
            };
        };
        TopicSettings: {
            /** @description Number of partitions, from 1 to 1024. A new topic has 1 by default. */
            partitions?: number;
            /** @description How long the topic keeps records: a duration such as `30d`, `forever`, or `default` for the log's retention. */
            retention?: string;
            /** @description Size of the topic beyond which its oldest records are deleted, such as `10GiB`, or `unlimited`. Each partition gets an equal share. */
            size?: string;
            /** @description How long the history keeps the topic's records: a duration of at least `1h`, or `off` to delete the topic's history. Only an admin can set it. */
            history?: string;
            /** @description The `GROUP BY` column that ties the rows to devices, such as `deviceId`, or to a tag, such as `site=tags.site`, for users with `groupTopics`. `off` removes the tie. Only an admin can set it. */
            tie?: string;
            /** @description True to keep the newest record of each key instead of deleting old records. Only a new topic can be compacted, and it has no retention or size limit. */
            compacted?: boolean;
        };
        TopicDetail: {
            effects?: components["schemas"]["Effects"];
            /** @description The version of the topic's settings. */
            etag?: string;
            topic: string;
            partitions: number;
            /** @description Number of offsets, which includes transaction markers. */
            records: number;
            /** @description Size on disk. It is absent if the log does not report sizes. */
            bytes?: number;
            /**
             * Format: date-time
             * @description Highest timestamp of a record.
             */
            newest?: string;
            /** @description True if the topic belongs to the hub. */
            own: boolean;
            /** @description True if the topic keeps the newest record of each key instead of deleting records by age. */
            compacted: boolean;
            retention: {
                /** @description A duration, `forever`, or `unknown` if the log does not report the retention. */
                time: string;
                /** @description The same as a number: -1 for forever, and 0 for unknown. */
                milliseconds: number;
                /** @description True if the topic follows the log's retention. */
                default: boolean;
                /** @description Size limit of the whole topic, if it has one. */
                bytes?: number;
            };
            /** @description How long the history keeps the topic's records, such as `365d`. It is absent if the topic has no history. */
            history?: string;
            /** @description The column that ties the topic's rows to devices or to a tag. It is absent if the topic has no tie. */
            tie?: string;
            columns: {
                name: string;
                /** @description The type that a sink gives the column. */
                type: string;
                /**
                 * @description Whether the type is declared, or was taken from the newest records.
                 * @enum {unknown}
                 */
                source: "query" | "records";
            }[];
            /** @description Each entry is `devices`, `hub`, `alarms`, `pipeline NAME` or `route NAME`. */
            writers: string[];
            readers: {
                /** @enum {unknown} */
                kind: "group" | "pipeline" | "sink" | "alarm-rule";
                name: string;
                /** @description The state of a pipeline or sink, or `connected` or `idle` for a consumer group. */
                state: string;
                /** @description Number of records that the reader has not read yet. It is absent if it is unknown. */
                lag?: number;
            }[];
            /** @description Sentences about the retention, and about parts that may be incomplete. */
            notes: string[];
        };
        TopicConnection: {
            topic: string;
            bootstrap: string[];
            /** @enum {unknown} */
            protocol: "PLAINTEXT" | "SSL" | "SASL_PLAINTEXT" | "SASL_SSL";
            /** @description SASL mechanism. It is absent if clients do not sign in. */
            mechanism?: string;
            user?: string;
            /** @description A consumer group that the user can use. */
            group: string;
            /** @description The CA certificates that clients must trust, in PEM format. */
            ca?: string;
            /** @description Path at which the code expects `ca`. */
            caFile?: string;
            /** @description Sentences that say what to do before running the code. */
            notes: string[];
            snippets: {
                /** @enum {unknown} */
                client: "kcat" | "python" | "kafka-python" | "java";
                title: string;
                code: string;
            }[];
        };
        ImportRecord: {
            id: string;
            moduleId?: string;
            managedBy?: string | null;
            eTag?: string;
            /** @description `create`, `createOrUpdate`, `update`, `updateTwin` or `delete`. All except `create` also accept the suffix `IfMatchETag`. */
            importMode?: string;
            /** @enum {unknown} */
            status?: "enabled" | "disabled";
            statusReason?: string | null;
            authentication?: components["schemas"]["Authentication"];
            twinETag?: string;
            tags?: JSONObject;
            properties?: {
                desired?: JSONObject;
                reported?: JSONObject;
            };
            capabilities?: components["schemas"]["Capabilities"];
            deviceScope?: string;
            parentScopes?: string[];
            provisioning?: components["schemas"]["DeviceOrigin"];
            certificate?: components["schemas"]["DeviceCertificate"];
        };
        DeviceSheet: {
            /** @description The file is empty or has JSON, which `POST /api/v1/import` reads. */
            export?: boolean;
            /** @description The member that each column sets, such as `tags.floor`. */
            columns?: string[];
            rows?: components["schemas"]["DeviceSheetRow"][];
            warnings?: string[];
        };
        DeviceSheetRow: {
            line: number;
            deviceId: string;
            /** @description A patch of the device. */
            identity: JSONObject;
            /** @description A patch of the twin. */
            twin: JSONObject;
            /** @description Why the row cannot be imported. */
            error?: string;
        };
        ImportReport: {
            imported: number;
            unchanged: number;
            failed: number;
            refused: components["schemas"]["RefusedLine"][];
            /** @description The number of the first line that was not read. */
            next: number;
        };
        RefusedLine: {
            line: number;
            deviceId?: string;
            status: number;
            number: number;
            code: string;
            message: string;
        };
        StoppedImport: {
            error: {
                code: string;
                message: string;
                /** @description The ID of the request. */
                trackingId: string;
                /** @description True if the node's log has the cause under `trackingId`. */
                logged?: boolean;
            };
            imported: number;
            unchanged: number;
            failed: number;
            refused: components["schemas"]["RefusedLine"][];
            /** @description The number of the first line that was not read. */
            next: number;
        };
        Twin: {
            deviceId: string;
            moduleId?: string;
            etag: string;
            deviceEtag?: string;
            /** @enum {unknown} */
            status?: "enabled" | "disabled";
            statusReason?: string;
            /** @description A UTC time without a zone suffix. The year 1 means never. */
            statusUpdateTime?: string;
            /** @enum {unknown} */
            connectionState?: "Connected" | "Disconnected";
            /** @description A UTC time without a zone suffix. The year 1 means never. */
            lastActivityTime?: string;
            cloudToDeviceMessageCount?: number;
            authenticationType?: string;
            x509Thumbprint?: {
                primaryThumbprint?: string | null;
                secondaryThumbprint?: string | null;
            };
            modelId?: string;
            version: number;
            tags: JSONObject;
            properties: {
                desired: JSONObject;
                reported: JSONObject;
            };
            capabilities?: components["schemas"]["Capabilities"];
            deviceScope?: string;
            parentScopes?: string[];
            configurations?: JSONObject;
            certificate?: components["schemas"]["DeviceCertificate"];
        };
        TwinPatch: {
            tags?: JSONObject | null;
            properties?: {
                desired?: JSONObject | null;
            };
        };
        TwinChange: {
            /** Format: date-time */
            time: string;
            partition: number;
            offset: number;
            kind: string;
            actor?: string;
            credential?: string;
            address?: string;
            /**
             * Format: date-time
             * @description Present if the tags were backdated.
             */
            since?: string;
            /** Format: date-time */
            until?: string;
            requestId?: string;
            change?: unknown;
            /** @description The reason why the change was rejected. */
            refused?: string;
            /** @description The twin's version after the change. The version fields are omitted after a deletion. */
            version?: number;
            desiredVersion?: number;
            reportedVersion?: number;
        };
        Index: {
            path: string;
            /** @description The reasons why the index exists. */
            by: ("operator" | "configurations" | "queries")[];
            ready: boolean;
            /** @description The number of partitions in which the index is ready for use. */
            partitions: number;
        };
        /** @description The present state of a writable field. */
        WritableField: {
            name: string;
            /** @description The field's latest value, or its reported property if that is newer. */
            value?: unknown;
            /** Format: date-time */
            time?: string;
            /** @enum {unknown} */
            state?: "unfit" | "stale";
            /** Format: date-time */
            unfitSince?: string;
            /** @description In seconds. */
            staleAfter?: number;
            /** @description A value that was written, and that the device has not reported yet. */
            wanted?: {
                /** @description In the type and the unit of the field. */
                value: unknown;
                /** @description Absent for a desired property that was not set as a field. */
                by?: string;
                /** Format: date-time */
                time: string;
                /** @enum {unknown} */
                state: "queued" | "sent" | "failed";
                /** @description Why the write has failed. */
                reason?: string;
                /**
                 * Format: date-time
                 * @description When a queued message expires.
                 */
                expires?: string;
                withdrawable: boolean;
            };
        };
        TypeField: {
            name: string;
            /** @enum {unknown} */
            type: "number" | "integer" | "boolean" | "text" | "point";
            unit?: string;
            label?: string;
            /** @description A value below `min` or above `max` is NULL. */
            min?: number;
            max?: number;
            /** @description A duration, such as `15m`. An older latest value is shown as stale. */
            staleAfter?: string;
            /** @description How the field is set: `desired.PATH`, `method.NAME` or `topic.TOPIC`. */
            write?: string;
            /** @description What a write sends, with `{{value}}` in place of the value. */
            payload?: string;
        };
        /** @description The payload settings are those of a pipeline. */
        TypeDriver: {
            /** @description A SQL condition. The first driver whose condition holds reads the message. */
            when?: string;
            format?: string;
            delimiter?: string;
            header?: boolean;
            columns?: string[];
            proto?: string;
            message?: string;
            precision?: string;
            decoder?: string;
            schema?: string;
            /**
             * @description With `lorawan`, the payload is the frame of an uplink. By default, the decoder's source decides.
             * @enum {unknown}
             */
            envelope?: "lorawan" | "none";
            /** @description The path of an array whose elements are the readings. */
            each?: string;
            /** @description The members that hold a field's name and its value. */
            pairs?: {
                name: string;
                value: string[];
                /** @description With the name `topic`, how many levels of the topic come before the name. */
                skip?: number;
            };
            /** @description A duration, such as `7d`. An older time of measurement is a bad time. */
            maxAge?: string;
            /** @description A SQL expression for the time of measurement. */
            time?: string;
            /** @description The zone of a time without an offset. */
            zone?: string;
            /** @description SQL expressions by the name of their field. */
            select?: {
                [key: string]: string;
            };
            /** @description SQL expressions that convert the values of writable fields on their way to the device. */
            write?: {
                [key: string]: string;
            };
        };
        TypeDefinition: {
            name?: string;
            description?: string;
            /** @description A device query condition. */
            devices?: string;
            /** @description If several types select a device, the highest priority wins. */
            priority?: number;
            fields?: components["schemas"]["TypeField"][];
            drivers?: components["schemas"]["TypeDriver"][];
            /** @description In a request only: the content of a type's file, in place of the other members. */
            yaml?: string;
        };
        TypeSummary: {
            name: string;
            description?: string;
            /** @description It is empty for a user who is limited to some devices. */
            devices: string;
            priority: number;
            fields: components["schemas"]["TypeField"][];
            /** @description The number of drivers. */
            drivers: number;
            /** Format: date-time */
            updated: string;
            /** @description Why this node cannot use the type. */
            error?: string;
        };
        /** @description A `TypeSummary` with its usage. A user who is limited to some devices gets no `definition`, `yaml`, `warnings` or `reread`. */
        TypeDetails: {
            name: string;
            description?: string;
            devices: string;
            priority: number;
            fields: components["schemas"]["TypeField"][];
            drivers: number;
            /** Format: date-time */
            updated: string;
            error?: string;
            etag: string;
            definition?: components["schemas"]["TypeDefinition"];
            yaml?: string;
            usage: components["schemas"]["TypeUsage"];
            warnings?: string[];
            reread?: components["schemas"]["TypeReread"];
        };
        /** @description A job that reads stored messages again. */
        TypeReread: {
            id: string;
            /** @enum {string} */
            state: "running" | "done" | "canceled" | "failed";
            dryRun: boolean;
            presentTwins: boolean;
            percent: number;
            /** @description Present if the request has named devices. */
            devices?: string[];
            /** @description Messages by outcome: `changed`, `unmatched` (changed, and no driver's condition holds), `same`, `keptImported`, `keptFailed`, `keptTwin`, `keptEarlier` and `keptType` (the device had another type then). A count of 0 is left out. */
            counts: {
                [key: string]: number;
            };
            /** @description How many values each field loses, by the field's name. */
            lost?: {
                [key: string]: number;
            };
            /** @description The state and the counts in words, advice, and examples. */
            notes: string[];
            /** @description Why the reread has failed, or why a running reread must try again. */
            error?: string;
        };
        /** @description What the running nodes have seen since the type was last changed. */
        TypeUsage: {
            drivers: {
                /** @description It is left out for a user who is limited to some devices. */
                when?: string;
                format: string;
                /** @description The devices whose last message within a day was read by this driver. */
                devices: number;
            }[];
            /** @description The devices for whose last message no driver's condition held. */
            unmatched: number;
            problems: {
                kind: components["schemas"]["TypeProblemKind"];
                field?: string;
                count: number;
                examples: {
                    device?: string;
                    value: string;
                    /** Format: date-time */
                    time: string;
                }[];
            }[];
            /** @description The nodes that did not answer. The counts lack their devices. */
            missingNodes?: string[];
        };
        /** @description The last message with a time that a running node has received from the device. */
        DeviceClock: {
            /** @description The newest time in the message minus its arrival. A late upload also makes the offset negative. */
            offsetMs: number;
            /** Format: date-time */
            arrival: string;
        };
        /** @enum {unknown} */
        TypeProblemKind: "wrongType" | "outOfRange" | "failed" | "badTime" | "unreadable" | "noDriver" | "tooLarge" | "tooOld";
        TypeApplied: {
            name: string;
            /** @enum {unknown} */
            result: "created" | "updated" | "unchanged";
            effects?: components["schemas"]["Effects"];
            /** @description A sentence for each pipeline and alarm rule that reads a changed field. */
            readers: string[];
            warnings: string[];
        };
        /** @description A message. At most one of `body`, `hex` and `base64` is set. */
        TypeSample: {
            device?: string;
            /** @description An object with `tags` and `properties`. */
            twin?: JSONObject;
            properties?: {
                [key: string]: string;
            };
            body?: string;
            hex?: string;
            base64?: string;
            /** Format: date-time */
            arrival?: string;
        };
        TypePreview: {
            name: string;
            devices: string;
            fields: components["schemas"]["TypeField"][];
            warnings: string[];
            results: components["schemas"]["TypeResult"][];
        };
        TypeResult: {
            /** @description Drivers count from 1. It is 0 if no driver's condition holds. */
            driver: number;
            /** @description The first 20 readings. */
            readings: {
                /** Format: date-time */
                time: string;
                /** @description The type's fields and the message's other members. */
                values: JSONObject;
                /** @description The fields that the message had without a usable value. */
                unfit?: string[];
            }[];
            problems: {
                kind: components["schemas"]["TypeProblemKind"];
                field?: string;
                count: number;
                example: string;
            }[];
        };
        UpdateList: {
            updates: components["schemas"]["UpdateImage"][];
            /** @description Whether `updates.signers` is set on this node. */
            signatureRequired: boolean;
        };
        UpdateImage: {
            name: string;
            version: string;
            fileName: string;
            /** @description The size in bytes. */
            size: number;
            /** @description In hexadecimal, like `sha1` and `md5`. */
            sha256: string;
            sha1: string;
            md5: string;
            /** @description The signature in base64. Absent if the image has no signature. */
            signature?: string;
            /** @description Whether the hub verified the signature against `updates.signers` when the image was added. */
            checked: boolean;
            /** @description The SHA-256 of the signer's public key in DER format, in hexadecimal. Present only if `checked` is true. */
            signer?: string;
            /** Format: date-time */
            added: string;
            /** @description Why this node cannot serve the file, for example because the file is missing. Only `getUpdate` checks the file. */
            problem?: string;
        };
        UserSession: {
            user: string;
            role: components["schemas"]["Role"];
            /** @enum {string} */
            kind: "console" | "login";
            /** @description The IP address of the sign-in. */
            address?: string;
            /** Format: date-time */
            began?: string;
            /**
             * Format: date-time
             * @description The time of the last request, to within about a minute.
             */
            used: string;
            /** Format: date-time */
            expires: string;
        };
        /** @enum {string} */
        Role: "viewer" | "operator" | "admin";
        /** @description If present, the user sees only the topics that match these patterns. `*` matches any text, and `?` matches one character. */
        TopicPatterns: string[];
        /** @description If present, a user with `devices` can query the group's rows of the topics that match these patterns and have a `tie`. */
        GroupTopics: string[];
        /** @description If present, an operator with `devices` can change only these tags, such as `note` or `place.room`, and the tags below them. */
        WritableTags: string[];
        /** @description If present, the user sees only the devices that match this condition, such as `tags.site = 'milan'`. The condition can use tags and `deviceId`. */
        DeviceGroup: string;
        User: {
            name: string;
            role: components["schemas"]["Role"];
            topics?: components["schemas"]["TopicPatterns"];
            groupTopics?: components["schemas"]["GroupTopics"];
            devices?: components["schemas"]["DeviceGroup"];
            writableTags?: components["schemas"]["WritableTags"];
            /** @description The ways in which devices could enter the user's group by themselves, and what reads the writable tags. Present only in the responses that create or update a user. */
            warnings?: string[];
            /** Format: date-time */
            created: string;
            /**
             * Format: date-time
             * @description When the secret was last replaced.
             */
            rotated?: string;
            /** @description Present only in the response that generates the secret. It cannot be retrieved later. */
            secret?: string;
        };
    };
    responses: never;
    parameters: never;
    requestBodies: never;
    headers: never;
    pathItems: never;
}
