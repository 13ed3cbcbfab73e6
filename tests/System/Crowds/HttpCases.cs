using static WebEtcd.SystemTests.Crowds.CrowdedNode;

namespace WebEtcd.SystemTests.Crowds;

/// <summary>The hardest requests for each operation of the REST API, each method of the hub and each page. Writes stay in <c>app/w/</c>.</summary>
internal static class HttpCases
{
    private const string Form = "application/x-www-form-urlencoded";
    private const string MultipartForm = "multipart/form-data; boundary=b";

    private static readonly byte[] Value = new byte[1_500_000];
    public static readonly byte[] File = Utf8($"{{{string.Join(',', Enumerable.Range(0, 9000).Select(static i => $"\"k{i}\":\"v\""))}}}");

    public static Dictionary<string, CrowdRequest[]> Rest { get; } = new()
    {
        ["putValue"] = [Call("PUT", "keys/app/w/a", Value)],
        ["putValueByQuery"] = [Call("PUT", "keys?key=app/w/a", Utf8("1"))],
        ["getValue"] = [Get("keys/app/hard/flags")],
        ["checkKey"] = [Call("HEAD", "keys/app/hard/flags")],
        ["deleteKey"] = [Call("DELETE", "keys/app/w/?prefix")],
        ["deleteKeyByQuery"] = [Call("DELETE", "keys?key=app/w/a")],
        ["listKeys"] = [Get("keys?key=app/hard/e&prefix"), Get("keys?key=app/small/&prefix"), Get("keys?key=app/long/&prefix&delimiter=/&limit=2")],
        ["runTransaction"] =
        [
            Call("POST", "txn", Utf8($"{{\"then\":[{HardValues.Repeat("{},", 3_000_000)}{{}}]}}")),
            Call("POST", "txn", Utf8($"{{\"then\":[{string.Join(',', Enumerable.Repeat("""{"op":"get","key":"app/hard/flags"}""", 128))}]}}")),
        ],
        ["watchKey"] = [Get("watch/app/hard/escapes?revision=1") with { IsEndless = true }],
        ["watch"] = [Get("watch?key=app/&prefix&revision=1") with { IsEndless = true }],
        ["listWatchersOfKey"] = [Get("watchers/app/?prefix")],
        ["listWatchers"] = [Get("watchers")],
        ["listChanges"] = [Get("changes?key=app/small/&prefix&limit=1000")],
        ["listChangesOfKey"] = [Get("changes/app/long/?prefix&limit=2")],
        ["grantLease"] = [Call("POST", "leases?ttl=5")],
        ["listLeases"] = [Get("leases")],
        ["renewLease"] = [Call("POST", $"leases/{Lease}/renew")],
        ["getLease"] = [Get($"leases/{Lease}?keys")],
        ["revokeLease"] = [Call("DELETE", "leases/2")],
        ["exportFolder"] = [Get("export/app/hard/?format=zip")],
        ["exportKeys"] = [Get("export?key=app/small/&format=yaml")],
        ["importFolder"] = [Call("POST", "import/app/w/?dryRun", File)],
        ["importKeys"] = [Call("POST", "import?key=app/w/&format=json", Utf8(HardValues.Lists(1, 2_000_000, 1)))],
        ["searchFolder"] = [Get("search/app/hard/?text=needle"), Get("search/app/small/?text=needle&limit=5000"), Get("search/app/long/?text=long&limit=2")],
        ["searchKeys"] = [Get("search?regex&text=" + Uri.EscapeDataString("[a-z].{20}#"))],
        ["replaceInFolder"] = [Call("POST", "replace/app/hard/?dryRun", Utf8("""{"find":"needle","with":"thread"}"""))],
        ["replaceInKeys"] =
        [
            Call("POST", "replace?key=app/&dryRun", Utf8($$"""{"regex":true,"find":" z(\\d+)=\"\"","with":"{{HardValues.Repeat("$_", 400)}}"}""")),
        ],
        ["listBackups"] = [Get("backups")],
        ["restoreFolder"] = [Call("POST", "restore/app/small/?dryRun&revision=30"), Call("POST", "restore/app/w/?dryRun", Value)],
        ["restore"] = [Call("POST", "restore?key=app/hard/&prefix&dryRun&revision=75")],
        ["listRuns"] = [Get("runs")],
        ["dismissRun"] = [Call("DELETE", $"runs/{HttpCall.RunMark}")],
        ["finishRun"] = [Call("POST", $"runs/{HttpCall.RunMark}/finish")],
        ["undoRun"] = [Call("POST", $"runs/{HttpCall.RunMark}/undo?dryRun")],
        ["listLimits"] = [Get("limits")],
        ["setLimit"] = [Call("PUT", "limits/app/w/", Utf8(HardValues.Lists(1, 2000, 1)))],
        ["getLimit"] = [Get("limits/app/")],
        ["removeLimit"] = [Call("DELETE", "limits/app/")],
        ["getCluster"] = [Get("cluster")],
        ["listElections"] = [Get("elections")],
        ["listCopies"] = [Get("copies")],
        ["listFindings"] = [Get("findings")],
        ["listBusiest"] = [Get("busiest")],
        ["listBusiestOfPrefix"] = [Get("busiest/app/hard/?period=1h")],
        ["listSlowRequests"] = [Get("slow-requests")],
        ["getSupportFile"] = [Get("support")],
        ["createToken"] = [Call("POST", "tokens", Utf8(HardValues.Lists(1, 8000, 1)))],
        ["listTokens"] = [Get("tokens")],
        ["revokeToken"] = [Call("DELETE", "tokens/1")],
        ["changePassword"] = [Call("PUT", "password", Utf8(HardValues.Lists(1, 8000, 1)))],
    };

    public static Dictionary<string, CrowdRequest[]> Hub { get; } = new()
    {
        ["ClusterEvents"] = [new HubCall("ClusterEvents", ""), new HubCall("ClusterEvents", "", Headers: 20_000)],
        ["Metrics"] = [new HubCall("Metrics", "100")],
        ["WatchKeys"] = [new HubCall("WatchKeys", $"\"{Convert.ToBase64String(Utf8(Folder))}\",\"{Convert.ToBase64String(Utf8("app0"))}\",1")],
    };

    /// <summary>The page for unknown addresses stands for the downloads below <c>/ui</c> too.</summary>
    public static Dictionary<string, CrowdRequest[]> Pages { get; } = new(
        "txn storage watchers settings metrics trace users slow-requests follow logs raft help cluster leases copy"
            .Split(' ').ToDictionary(static name => "/ui/" + name, static name => (CrowdRequest[])[Page("/" + name)]))
    {
        ["/ui"] = [Page("")],
        ["/ui/changes"] = [Page("/changes?prefix=app/"), Page("/changes?prefix=app/hard/flags&as=text")],
        ["/ui/busiest"] = [Page("/busiest?prefix=app/hard/&period=1h")],
        ["/ui/diff"] = [Page("/diff?prefix=app/hard/&from=70")],
        ["/ui/restore"] = [Page("/restore?prefix=app/hard/&asof=70")],
        ["/ui/keys"] =
        [
            Page("/keys?prefix=app/long/"),
            Page("/keys?prefix=app/hard/&key=app/hard/flags"),
            Page("/keys?prefix=app/hard/&key=app/hard/resource&versions=newest"),
            Page("/keys?prefix=app/hard/&key=app/hard/resource&versions=newest") with { Method = "HEAD" },
            Page("/keys?prefix=app/&find=needle"),
        ],
        ["/ui/{*Rest}"] =
        [
            Page("/unknown"),
            Page("/value?key=app/hard/xml"),
            Page("/value?key=app/hard/flags"),
            Page("/backup"),
            Page("/metrics.csv"),
            Page("/logs.txt"),
        ],
    };

    /// <summary>The forms of pages and their live connections.</summary>
    public static Dictionary<string, CrowdRequest[]> PageInputs { get; } = new()
    {
        ["/ui/login"] =
        [
            Post("/ui/login", "name=app&password=" + new string('x', 4_000_000)),
            Post("/ui/login", "name=app&password=" + new string('x', 60_000)),
            Post("/ui/login", "name=" + new string('"', 60_000)),
        ],
        ["/ui/move"] =
        [
            Post("/ui/move", "ticket=" + new string('x', 15_000_000)),
            Post("/ui/move", Multipart("name=ticket", new string('x', 15_000_000)), MultipartForm),
            Post("/ui/move", Multipart("name=page", new string('x', 15_000_000)), MultipartForm),
            Post("/ui/move", Multipart("name=page", new string('"', 1_000_000)), MultipartForm),
            Post("/ui/move", Multipart("name=page; filename=a", new string('x', 1_000_000)), MultipartForm),
        ],
        ["/_blazor/disconnect"] = [Post("/_blazor/disconnect", HardValues.Repeat($"a={new string('x', 4_000_000)}&", 4))],
        ["/_blazor"] = [new LiveCall(30_000)],
    };

    private static HttpCall Post(string target, string form, string type = Form) => new("POST", target, Utf8(form), type);

    private static string Multipart(string field, string text) => $"--b\r\nContent-Disposition: form-data; {field}\r\n\r\n{text}\r\n--b--\r\n";

    private static HttpCall Get(string target) => Call("GET", target);

    private static HttpCall Call(string method, string target, byte[]? body = null) => new(method, "/api/v1/" + target, body);

    private static HttpCall Page(string rest) => new("GET", "/ui" + rest);
}
