package main

// examples are shown in the help of commands, as somebody would type them at a hub of the
// README.
var examples = map[string]string{
	"edge run":     "gemello edge run --data ./gw1 --hostname gw1.site --connection gw1.txt",
	"edge deploy":  "gemello edge deploy gw1 -f deployment.json\ngemello edge deploy gw1 -f deployment.json --wait 5m",
	"edge disable": "gemello edge disable gw1 --status-reason stolen",
	"edge status":  "gemello edge status --data ./gw1",
	"edge check":   "gemello edge check --data /var/lib/gemello-edge",
	"serve": "gemello serve --demo\n" +
		"gemello serve --data ./data\n" +
		"gemello serve --data ./data --hostname hub.example.com\n" +
		"gemello serve --config gemello.yaml",
	"console":     "gemello console\ngemello console --data /var/lib/gemello",
	"status":      "gemello status\ngemello status --data /var/lib/gemello",
	"cluster":     "gemello cluster\ngemello cluster --json",
	"node forget": "gemello node forget node-k3x7q",
	"node drain":  "gemello node drain --data /var/lib/gemello",
	"trust":       "gemello trust",
	"log":         "gemello log --data ./log --listen 127.0.0.1:9092",
	"log dump": "gemello log dump --data ./data/log --state\n" +
		"gemello log dump --data ./data/log --topic recent --records",
	"log verify": "gemello log verify --data ./data/log",
	"log repair": "gemello log repair --data ./data/log --dry-run",

	"user create": "gemello user create ana --role viewer --topics 'temperature*'\n" +
		"gemello user create deploy --role operator > deploy.secret",
	"user list":   "gemello user list",
	"user rotate": "gemello user rotate ana",
	"user delete": "gemello user delete ana",

	"device create": "gemello device create sensor-1\n" +
		"gemello device create sensor-2 --parent gw1\n" +
		"gemello device create sensor-2 --thumbprint \\\n" +
		"  0123456789ABCDEF0123456789ABCDEF01234567",
	"device show":   "gemello device show sensor-1",
	"device delete": "gemello device delete sensor-1",
	"device list":   "gemello device list --limit 20\ngemello device list --json > devices.json",
	"device export": "gemello device export devices.txt\ngemello device export --no-keys | head",
	"device import": "gemello device import devices.txt --refused refused.txt\n" +
		"gemello device import devices.txt --update",
	"connection-string": "gemello connection-string --device sensor-1\n" +
		"gemello connection-string --device sensor-2 --gateway gw1.site\n" +
		"gemello connection-string --policy service --hostname hub.example.com\n" +
		"gemello connection-string --files",
	"file list":       "gemello file list sensor-1/",
	"file get":        "gemello file get sensor-1/camera/1.jpg",
	"file delete":     "gemello file delete sensor-1/camera/1.jpg",
	"file url":        "gemello file url sensor-1/camera/1.jpg --for 24h",
	"file rotate-key": "gemello file rotate-key",
	"token":           "gemello token --device sensor-1\ngemello token --device sensor-1 --mqtt",
	"twin get":        "gemello twin get sensor-1",
	"twin patch": "gemello twin patch sensor-1 '{\"tags\":{\"site\":\"a\"}}'\n" +
		"gemello twin patch sensor-1 --desired '{\"rate\":5}'",
	"twin log": "gemello twin log sensor-1 --from 2026-01-02T03:00:00Z",
	"twin diff": "gemello twin diff sensor-1 --from 2026-01-02T03:00:00Z \\\n" +
		"  --to 2026-01-02T04:00:00Z",
	"command send":  "gemello command send sensor-1 --body '{\"led\":\"on\"}' --ack full --expiry 10m",
	"command list":  "gemello command list sensor-1",
	"command purge": "gemello command purge sensor-1",
	"method invoke": "gemello method invoke sim-0001 reboot --payload '{\"delay\":5}'\n" +
		"gemello method invoke sensor-1 reboot --connect-timeout 30s",
	"query": "gemello query \"SELECT deviceId, tags.site FROM devices\"\n" +
		"gemello query \"SELECT status, COUNT() AS n FROM devices GROUP BY status\"\n" +
		"gemello query --live \"SELECT deviceId, connectionState FROM devices\"",
	"tail": "gemello tail\ngemello tail --from start --telemetry --values\ngemello tail recent --from start --limit 10\n" +
		"gemello tail --last 20 --where \"temperature > 30\"",
	"topic list":   "gemello topic list",
	"topic create": "gemello topic create readings --partitions 4 --retention 30d",
	"topic show":   "gemello topic show temperature",
	"topic set":    "gemello topic set temperature --retention forever",
	"topic delete": "gemello topic delete readings",
	"topic connect": "gemello topic connect temperature\n" +
		"gemello topic connect temperature --user ana --client kcat --save-ca ca.pem",
	"topic export": "gemello topic export temperature --output temperature.parquet\n" +
		"gemello topic export temperature --format csv --from 24h > today.csv",

	"provisioning show": "gemello provisioning show",
	"provisioning set":  "gemello provisioning set --id-scope 0ne00A1B2C3",
	"enrollment create": "gemello enrollment create pump-1 --tags '{\"site\":\"a\"}' --json\n" +
		"gemello enrollment create pump-2 --certificate pump-2.pem\n" +
		"gemello enrollment create pump-3 --endorsement-key ek.pub",
	"enrollment show": "gemello enrollment show pump-1\ngemello enrollment show pump-1 --json",
	"enrollment list": "gemello enrollment list --limit 20",
	"enrollment update": "gemello enrollment update pump-1 --disabled\n" +
		"gemello enrollment update pump-2 --secondary-certificate renewed.pem",
	"enrollment delete": "gemello enrollment delete pump-1",
	"enrollment export": "gemello enrollment export enrollments.txt",
	"enrollment import": "gemello enrollment import enrollments.txt --refused refused.txt\n" +
		"gemello enrollment import azure.json --hubs hub.example.com",
	"enrollment-group create": "gemello enrollment-group create sensors --desired '{\"rate\":5}'\n" +
		"gemello enrollment-group create meters --certificate factory-ca.pem",
	"enrollment-group show": "gemello enrollment-group show sensors",
	"enrollment-group list": "gemello enrollment-group list",
	"enrollment-group update": "gemello enrollment-group update sensors --adopt-existing\n" +
		"gemello enrollment-group update sensors --allocation static \\\n" +
		"  --hubs eu.example.com",
	"enrollment-group delete": "gemello enrollment-group delete sensors",
	"enrollment-group export": "gemello enrollment-group export groups.txt",
	"enrollment-group import": "gemello enrollment-group import groups.txt\n" +
		"gemello enrollment-group import azure.json --certificate factory-ca.pem",
	"enrollment-group key": "gemello enrollment-group key sensors sensor-1",
	"registration show":    "gemello registration show sensor-1",
	"registration list":    "gemello registration list --group sensors",
	"registration delete":  "gemello registration delete sensor-1",
	"linked-hub add":       "gemello linked-hub add @eu.txt --weight 2 --hub-ca eu-ca.pem",
	"linked-hub list":      "gemello linked-hub list",
	"linked-hub update": "gemello linked-hub update eu.example.com --weight 0\n" +
		"gemello linked-hub update eu.example.com --networks 10.1.0.0/16,10.2.0.0/16",
	"linked-hub delete": "gemello linked-hub delete eu.example.com",

	"index create": "gemello index create tags.site\n" +
		"gemello index create properties.reported.fw.version --wait",
	"index list":                    "gemello index list",
	"index drop":                    "gemello index drop tags.site",
	"policy list":                   "gemello policy list",
	"policy create":                 "gemello policy create reports --permissions RegistryRead,ServiceConnect",
	"policy update":                 "gemello policy update reports --permissions RegistryRead",
	"policy delete":                 "gemello policy delete reports",
	"policy rotate":                 "gemello policy rotate service --key primary",
	"policy show-connection-string": "gemello policy show-connection-string service",
	"update add":                    "gemello update add firmware 2.0 firmware.swu --signature firmware.sig",
	"update list":                   "gemello update list",
	"update show":                   "gemello update show firmware 2.0",
	"update delete":                 "gemello update delete firmware 1.0",
	"campaign create": "gemello campaign create fw-2.0 --where '*' --stages 20,10%,100% --dry-run\n" +
		"gemello campaign create fw-2.0 --update firmware:2.0 \\\n" +
		"  --where \"tags.site = 'a'\" --stages 5,10%,100% --wait 1h",
	"campaign list":   "gemello campaign list --status halted",
	"campaign show":   "gemello campaign show fw-2.0",
	"campaign rows":   "gemello campaign rows fw-2.0 --status failed",
	"campaign next":   "gemello campaign next fw-2.0",
	"campaign pause":  "gemello campaign pause fw-2.0",
	"campaign resume": "gemello campaign resume fw-2.0\ngemello campaign resume fw-2.0 --halt-above 20",
	"campaign cancel": "gemello campaign cancel fw-2.0",

	"job create-twin": "gemello job create-twin site-a '{\"tags\":{\"ring\":1}}' \\\n" +
		"  --where \"tags.site = 'a'\"\n" +
		"gemello job create-twin faster --desired '{\"rate\":5}' \\\n" +
		"  --rate 100 --halt-above 10",
	"job create-method": "gemello job create-method reboot-a reboot --payload '{\"delay\":5}' \\\n" +
		"  --where \"tags.site = 'a'\" --max-time 12h",
	"job create-message": "gemello job create-message notice --body 'maintenance at noon' \\\n" +
		"  --where \"tags.site = 'a'\" --rate 100 --expiry 24h",
	"job rows":   "gemello job rows site-a --status failed",
	"job list":   "gemello job list --status running",
	"job show":   "gemello job show site-a",
	"job cancel": "gemello job cancel site-a",
	"configuration create": "gemello configuration create net-a --target \"tags.site = 'a'\" \\\n" +
		"  --priority 10 --desired '{\"net\":{\"rate\":5}}'",
	"configuration update": "gemello configuration update net-a --priority 20",
	"configuration test": "gemello configuration test --target \"tags.site = 'a'\" \\\n" +
		"  --metric 'all=SELECT deviceId FROM devices'",
	"configuration list":   "gemello configuration list",
	"configuration show":   "gemello configuration show net-a",
	"configuration delete": "gemello configuration delete net-a",
	"ipfilter list":        "gemello ipfilter list",
	"ipfilter set":         "gemello ipfilter set 'accept 10.0.0.0/8' 'reject 0.0.0.0/0' 'reject ::/0'",
	"pools":                "gemello pools",
	"refusals":             "gemello refusals sensor-1",
	"metrics":              "gemello metrics rows --since 6h",
	"audit": "gemello audit --since 2h\n" +
		"gemello audit --device sensor-1 --since start",

	"pipeline apply": "gemello pipeline apply -f recent.yaml\n" +
		"gemello pipeline apply hot -f hot.sql --late 10s\n" +
		"gemello pipeline apply hourly -f hourly.sql --from -1d\n" +
		"gemello pipeline apply hot --query \\\n" +
		"  'SELECT deviceId, temperature INTO hot FROM devices WHERE temperature > 90'",
	"pipeline list":           "gemello pipeline list",
	"pipeline show":           "gemello pipeline show recent",
	"pipeline time":           "gemello pipeline time recent",
	"pipeline delete":         "gemello pipeline delete recent",
	"pipeline upgrade":        "gemello pipeline upgrade recent",
	"pipeline resume":         "gemello pipeline resume recent",
	"pipeline explain":        "gemello pipeline explain recent",
	"pipeline reference set":  "gemello pipeline reference set too-hot limits limits.csv",
	"pipeline reference list": "gemello pipeline reference list too-hot",
	"pipeline reference show": "gemello pipeline reference show too-hot limits",
	"pipeline why": "gemello pipeline why recent --key sensor-1 \\\n" +
		"  --end 2026-01-02T03:04:05Z",
	"pipeline test": "gemello pipeline test alarms.case.yaml\n" +
		"gemello pipeline test tests --junit results.xml\n" +
		"gemello pipeline test tests --update",
	"pipeline try": "gemello pipeline try -f alarms.asaql --from -15m\n" +
		"gemello pipeline try --query 'SELECT * INTO o FROM devices WHERE t > 80'",
	"pipeline check": "gemello pipeline check alarms.asaql\n" +
		"gemello pipeline check --json alarms.asaql totals.sql",
	"sink apply": "gemello sink apply warehouse --topic temperature --postgres @url.txt\n" +
		"gemello sink apply archive --topic temperature --files history\n" +
		"gemello sink apply pager --topic alarms --from now \\\n" +
		"  --webhook https://pager.example.com/hook\n" +
		"gemello sink apply cool-down --topic too-hot --action twin",
	"sink list":   "gemello sink list",
	"sink show":   "gemello sink show warehouse",
	"sink pause":  "gemello sink pause warehouse",
	"sink resume": "gemello sink resume warehouse",
	"sink retry":  "gemello sink retry warehouse",
	"sink delete": "gemello sink delete warehouse",

	"route list": "gemello route list",
	"route apply": "gemello route apply alarms --endpoint topic:alarms \\\n" +
		"  --condition \"level = 'high'\"\n" +
		"gemello route apply -f routes.yaml",
	"route delete":        "gemello route delete alarms",
	"route fallback":      "gemello route fallback off",
	"route system-events": "gemello route system-events on",
	"route test":          "gemello route test --device sensor-1 --property level=high",
	"simulate":            "gemello simulate --devices 10 --rate 20\ngemello simulate --enrollment-group sensors\ngemello simulate --fail-updates 30",
	"verify":              "gemello verify --rounds 5\ngemello verify --provisioning",
	"backup":              "gemello backup hub.backup\ngemello backup hub.backup --with-key",
	"backup verify":       "gemello backup verify hub.backup",
	"restore":             "gemello restore hub.backup --data ./restored",
	"version":             "gemello version",
}
