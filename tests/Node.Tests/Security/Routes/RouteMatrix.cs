using static WebEtcd.Node.Tests.Security.Routes.Caller;

namespace WebEtcd.Node.Tests.Security.Routes;

/// <summary>The permission that each REST route and each method of the hub needs with authentication.</summary>
internal static class RouteMatrix
{
    /// <summary>The value of <c>team/plan</c>. It must reach no caller who may not read that key.</summary>
    public const string Secret = "classified";

    private const string Key = "team/plan";
    private const string Revision = "\"revision\"";
    private const string NoSuchPath = "no_such_path";
    private const string File = """{"plan":"other"}""";
    private const string Replacement = """{"find":"classified","with":"other"}""";
    private const string Limit = """{"maxBytes":"1GiB"}""";

    public static IReadOnlyList<RouteRow> Routes { get; } =
    [
        new("GET keys/{key}", Reader, "keys/team/plan", Secret),
        new("GET keys/{key}", Reader, "keys/team/plan?revision=$revision", Secret),
        new("GET keys/{key}", Reader, "keys/team/plan?wait=30&after=1", Secret),
        new("GET keys/{key}", Reader, "keys/team/plan?serializable", Secret),
        new("GET keys/{key}", Reader, "keys/team/?prefix", Secret),
        new("GET keys/{key}", Reader, "keys/team/?prefix&serializable", Secret),
        new("GET keys/{key}", Reader, "keys/team/?prefix&delimiter=/", Key),
        new("GET keys/{key}", Root, "keys/private/?prefix&delimiter=/", "private/plan"),
        new("GET keys/{key}", Root, "keys/private/plan", "kept"),
        new("HEAD keys/{key}", Reader, "keys/team/plan", ""),
        new("GET keys", Reader, "keys?key=team/plan", Secret),
        new("GET keys", Root, "keys?prefix", "private/plan"),
        new("GET keys", Root, "keys?prefix&serializable", "private/plan"),
        new("GET keys", Root, "keys?prefix&delimiter=/", "private/") { Refusal = 200 },
        new("PUT keys/{key}", Writer, "keys/team/plan", Revision, "other"),
        new("PUT keys/{key}", Writer, "keys/team/plan?ttl=600", "\"lease\"", "other"),
        new("PUT keys", Writer, "keys?key=team/plan", Revision, "other"),
        new("DELETE keys/{key}", Writer, "keys/team/plan", "\"deleted\":1"),
        new("DELETE keys", Writer, "keys?key=team/plan&prefix", "\"deleted\":1"),
        new("POST txn", Reader, "txn", Secret, """{"then":[{"op":"get","key":"team/plan"}]}"""),
        new("POST txn", Writer, "txn", Revision, """{"then":[{"op":"delete","key":"team/plan"}]}"""),

        new("GET watch/{key}", Reader, "watch/team/plan?revision=$revision", Secret),
        new("GET watch", Reader, "watch?key=team/&prefix&revision=$revision", Secret),
        new("GET watchers/{key}", Reader, "watchers/team/plan", "\"watchers\""),
        new("GET watchers/{key}", Root, "watchers/team/plan", "\"programs\"") { Refusal = 200 },
        new("GET watchers", Reader, "watchers?key=team/&prefix", "\"watchers\""),
        new("GET changes/{key}", Reader, "changes/team/plan", "\"kind\""),
        new("GET changes/{key}", Reader, "changes/team/?prefix&follow&from=$revision", "\"kind\""),
        new("GET changes", Reader, "changes", Key),
        new("GET changes", Root, "changes?limit=1000", "private/plan") { Refusal = 200 },

        new("POST leases", User, "leases?ttl=600", "\"ttl\":600"),
        new("GET leases", Reader, "leases?limit=1000", "\"lease\":\"7\""),
        new("GET leases/{id}", Reader, "leases/7", Key),
        new("GET leases/{id}", User, "leases/7?keys=false", "\"lease\":\"7\""),
        new("POST leases/{id}/renew", Writer, "leases/7/renew", "\"lease\":\"7\""),
        new("DELETE leases/{id}", Writer, "leases/7", "\"revoked\""),

        new("GET export/{key}", Reader, "export/team/", Secret),
        new("GET export", Root, "export", "kept"),
        new("POST import/{key}", Writer, "import/team/?format=json&overwrite", "\"written\":1", File),
        new("POST import", Root, "import?format=json&overwrite", "\"dryRun\":false", File),
        new("GET search/{key}", Reader, "search/team/?text=classif", Key) { Refusal = 200 },
        new("GET search", Root, "search?text=kept", "private/plan") { Refusal = 200 },
        new("POST replace/{key}", Writer, "replace/team/", "\"written\":1", Replacement),
        new("POST replace", Writer, "replace?key=team/", "\"written\":1", Replacement),

        new("GET backups", Root, "backups", "$backup"),
        new("POST restore/{key}", Root, "restore/absent/?backup=$backup", "has no keys in") { Status = 404 },
        new("POST restore", Root, "restore?prefix", "\"status\":400", "not a backup") { Status = 400 },

        new("GET runs", Writer, "runs", "$run") { Refusal = 200 },
        new("POST runs/{id}/finish", Writer, "runs/$run/finish", "\"dryRun\":false") { Refusal = 404 },
        new("POST runs/{id}/undo", Writer, "runs/$run/undo", "\"dryRun\":false"),
        new("DELETE runs/{id}", Writer, "runs/$run", "\"runs\"") { Refusal = 404 },

        new("GET limits", Reader, "limits", "team/") { Refusal = 200 },
        new("GET limits/{key}", Reader, "limits/team/", "\"maxBytes\"") { Refusal = 404 },
        new("PUT limits/{key}", Root, "limits/team/", "\"maxBytes\"", Limit),
        new("PUT limits", Root, "limits?key=team/", "\"maxBytes\"", Limit),
        new("DELETE limits/{key}", Root, "limits/team/", "\"removed\""),
        new("DELETE limits", Root, "limits?key=team/", "\"removed\""),

        new("GET cluster", User, "cluster", "\"members\""),
        new("GET elections", User, "elections", "\"elections\""),
        new("GET copies", User, "copies", "\"member\""),
        new("GET copies", Root, "copies?backups", "\"kind\":\"backup\"") { Refusal = 200 },
        new("GET findings", User, "findings", "\"checks\""),
        new("GET busiest", Reader, "busiest?period=1h&limit=100", Key) { Refusal = 200 },
        new("GET busiest/{key}", Root, "busiest/private/?period=1h", "private/plan") { Refusal = 200 },
        new("GET slow-requests", User, "slow-requests", "\"requests\""),
        new("GET support", Root, "support", "settings.json"),
        new("POST notify-test", Root, "notify-test", "no_notify_url") { Status = 404 },

        // The standby answers these.
        new("GET follow", User, "follow", "\"phase\""),
        new("POST follow/compare", Root, "follow/compare", Revision),
        new("POST follow/take-over", Root, "follow/take-over?dryRun&fence", "\"state\""),
        new("POST follow/return", Root, "follow/return", "has not taken over") { Status = 400 },

        new("POST tokens", User, "tokens", "\"token\"", """{"name":"$name"}""") { Status = 201 },
        new("POST tokens", Root, "tokens", "\"token\"", """{"name":"$name","user":"root"}""") { Status = 201 },
        new("GET tokens", Writer, "tokens", "$token") { Refusal = 200 },
        new("DELETE tokens/{id}", Writer, "tokens/$token", "\"user\"") { Refusal = 404 },
        new("PUT password", User, "password", "\"user\"", """{"current":"rpw","new":"rpw"}"""),

        // These routes only explain a wrong path.
        .. Wrong("leases/{**other}", "leases/7/x/y", "GET", "POST", "DELETE"),
        .. Wrong("runs/{**other}", "runs/x/y/z", "GET", "POST", "DELETE"),
        .. Wrong("follow/{**other}", "follow/x", "GET", "POST"),
        .. Wrong("tokens/{id}", "tokens/x", "GET", "POST"),
        new("DELETE tokens", User, "tokens", "bad_request") { Status = 400, ExplainsWrongPath = true },
    ];

    public static IReadOnlyList<HubRow> HubMethods { get; } =
    [
        new("ClusterEvents", User, "", "Backup saved"),
        new("ClusterEvents", Root, "", "$backup"),
        new("Metrics", User, "1000", "\"members\""),
        new("WatchKeys", Reader, $"\"{AuthNode.Bytes(Key).ToBase64()}\",null,0", "\"canceled\":false"),
        new("WatchKeys", Root, "\"AA==\",\"AA==\",0", "\"canceled\":false"),
    ];

    private static IEnumerable<RouteRow> Wrong(string pattern, string target, params string[] methods) =>
        methods.Select(method => new RouteRow($"{method} {pattern}", User, target, NoSuchPath) { Status = 404, ExplainsWrongPath = true });
}
