namespace WebEtcd.SystemTests.Commands;

/// <summary>The commands put, get and del.</summary>
internal static class KeyScripts
{
    private static readonly string[] SomeKeys =
    [
        "put a 5", "put a/1 4", "put a/2 3", "put a/3 2", "put b 1", "put a/2 9", "put c ''", "put a 6", "put zz last",
    ];

    public static IReadOnlyList<CommandStep> Put =>
    [
        .. CommandScripts.Steps(
            "put k v",
            "put k v2 --prev-kv",
            "put k v3 --prev-kv -w json",
            "put k v3 --prev-kv -w fields",
            "put k v4 -w fields",
            "put new v --prev-kv",
            "put empty ''",
            "get empty -w json",
            "put '' v",
            "put k --ignore-value",
            "put missing --ignore-value",
            "put missing v --ignore-lease",
            "put k v --ignore-lease",
            "put k v --lease=7b",
            "put k v --lease=xyz",
            "put k",
            "put",
            "put k a b c",
            "get k -w json",
            "put ключ значение",
            "get ключ",
            "get ключ -w json"),
        CommandStep.Of("put fromstdin") with { Input = "a value\nof two lines" },
        CommandStep.Of("get fromstdin"),
    ];

    public static IReadOnlyList<CommandStep> Get =>
    [
        .. CommandScripts.Steps(SomeKeys),
        .. CommandScripts.Steps(
            "get a",
            "get missing",
            "get",
            "get a -w json",
            "get a -w fields",
            "get a -w simple",
            "get a -w table",
            "get missing -w json",
            "get a --print-value-only",
            "get a --keys-only",
            "get a --count-only",
            "get a --count-only -w fields",
            "get a --count-only -w json",
            "get a/ --prefix",
            "get a/ --prefix --keys-only",
            "get a/ --prefix --keys-only -w json",
            "get a/ --prefix --print-value-only",
            "get a/ --prefix --count-only -w fields",
            "get a/ --prefix --limit=2",
            "get a/ --prefix --limit=2 -w json",
            "get a/ --prefix --limit=3 -w json",
            "get '' --prefix --keys-only",
            "get '' --from-key --keys-only",
            "get a/2 --from-key",
            "get a/2 --from-key --limit=2 -w json",
            "get a b",
            "get a c -w json",
            "get b a",
            "get a a",
            "get a/ --prefix --from-key",
            "get a --hex",
            "get a --hex -w json",
            "get a --consistency=s",
            "get a --consistency=l",
            "get a --consistency=x"),
        .. from target in new[] { "CREATE", "KEY", "MODIFY", "VALUE", "VERSION" }
           from order in new[] { "ASCEND", "DESCEND" }
           select CommandStep.Of($"get '' --prefix --sort-by={target} --order={order}"),
        .. CommandScripts.Steps(
            "get '' --prefix --sort-by=VALUE --order=DESCEND --limit=3 -w json",
            "get '' --prefix --sort-by=VALUE",
            "get '' --prefix --order=DESCEND --keys-only",
            "get '' --prefix --sort-by=BOGUS",
            "get '' --prefix --order=BOGUS",
            "get a --bogus"),
    ];

    public static IReadOnlyList<CommandStep> GetByRevision =>
    [
        .. CommandScripts.Steps(SomeKeys),
        .. CommandScripts.Steps(
            "get a --rev=2",
            "get a --rev=1",
            "get a --rev=0",
            "get a --rev=-1",
            "get '' --prefix --rev=4 -w json",
            "get a/ --prefix --rev=5 --count-only -w fields",
            "get a --rev=9",
            "get a --rev=100",
            "get a --rev=100 --consistency=s",
            "del a",
            "get a --rev=9 -w json",
            "get a -w json",
            "put a again",
            "get a -w json",
            "compaction 5",
            "get a --rev=4",
            "get a --rev=5 -w json",
            "get a --rev=6 -w json"),
    ];

    public static IReadOnlyList<CommandStep> Delete =>
    [
        .. CommandScripts.Steps(SomeKeys),
        .. CommandScripts.Steps(
            "del missing",
            "del missing --prev-kv -w json",
            "del a --prev-kv",
            "del a --prev-kv",
            "del a/1 a/3 --prev-kv -w json",
            "del a/ --prefix -w fields",
            "del '' --range",
            "del",
            "put d/1 1",
            "put d/2 2",
            "put d/3 3",
            "del d/2 --from-key --prev-kv",
            "get '' --prefix -w json",
            "put e/1 1",
            "put e/2 2",
            "del e/1 e/3 --range",
            "del d --prefix --from-key",
            "del '' --prefix",
            "get '' --prefix -w json",
            "del '' --prefix -w json"),
    ];
}

/// <summary>The command txn with its text on standard input: conditions, an empty line, success requests, an empty line, failure requests, an empty line.</summary>
internal static class TxnScripts
{
    public static IReadOnlyList<CommandStep> Txn =>
    [
        .. CommandScripts.Steps("put a 1", "put b 2", "put a 3"),
        Script("value matches", "val(\"a\") = \"3\"\n\nput a 4\nget a\n\nget b\n\n"),
        Script("value differs", "val(\"a\") = \"3\"\n\nput a 5\n\nget b\nput c 1\n\n"),
        Script("no compare", "\nput x 1\nput y 2\nget x\n\n\n"),
        Script("nothing at all", "\n\n\n"),
        Script("version", "ver(\"a\") > \"1\"\n\nget a\n\nget missing\n\n"),
        Script("create revision of a missing key", "create(\"missing\") = \"0\"\n\nput missing now\n\nget missing\n\n"),
        Script("mod revision less", "mod(\"b\") < \"4\"\n\nget b\n\nget a\n\n"),
        Script("value of a missing key", "val(\"nothing\") = \"\"\n\nget a\n\nget b\n\n"),
        Script("value not equal", "val(\"a\") != \"zzz\"\n\nget a\n\nget b\n\n"),
        Script("several compares", "ver(\"a\") = \"3\"\nval(\"b\") = \"2\"\n\ndel a\n\nget a\n\n"),
        Script("delete with prefix, previous values", "\ndel x --prev-kv\ndel y --prefix --prev-kv\n\n\n"),
        Script("gets with flags", "\nget a\nget '' --prefix --keys-only --limit=2\nget b --print-value-only\n\n\n"),
        Script("range with order", "\nget '' --prefix --sort-by=MODIFY --order=DESCEND\n\n\n"),
        Script("duplicate keys", "\nput q 1\nput q 2\n\n\n"),
        Script("put and delete of one key", "\nput q 1\ndel q\n\n\n"),
        Script("empty key", "\nput '' 1\n\n\n"),
        Script("lease that does not exist", "\nput q 1 --lease=7b\n\n\n"),
        Script("future revision", "\nget a --rev=1000\n\n\n"),
        Script("too many requests", "\n" + string.Concat(Enumerable.Range(0, 129).Select(i => $"put many/{i} x\n")) + "\n\n"),
        Script("as many requests as allowed", "\n" + string.Concat(Enumerable.Range(0, 128).Select(i => $"put many/{i} x\n")) + "\n\n"),
        Script("not a request", "\nbogus\n\n\n"),
        Script("not a compare", "bogus(\"a\") = \"1\"\n\n\n\n"),
        .. CommandScripts.Steps("get '' --prefix -w json"),
        Script("answer in JSON", "ver(\"b\") = \"1\"\n\nget b\nput b 9\ndel c\n\nget a\n\n", "-w", "json"),
        Script("answer in fields", "ver(\"b\") = \"1\"\n\nget b\n\nget a\nput b 8\n\n", "-w", "fields"),
    ];

    private static CommandStep Script(string name, string input, params string[] flags)
        => new($"txn ({name}) {string.Join(' ', flags)}", ["txn", .. flags]) { Input = input };
}

/// <summary>The commands lease and lock.</summary>
internal static class LeaseScripts
{
    /// <summary>The remaining seconds may differ by one between two runs.</summary>
    private const string Remaining = @"remaining\([0-9]+s\)";

    public static IReadOnlyList<CommandStep> Lease =>
    [
        CommandStep.Of("lease list"),
        CommandStep.Of("lease grant 1000") with { CaptureAs = "lease" },
        CommandStep.Of("lease grant 2000 -w json") with { CaptureAs = "decimal", CapturePattern = "\"ID\":([0-9]+)" },
        CommandStep.Of("lease grant 3000 -w fields") with { Masks = ["\"ID\" : .*"] },
        CommandStep.Of("lease grant 1"),
        CommandStep.Of("lease grant 0"),
        CommandStep.Of("lease grant -5"),
        CommandStep.Of("lease grant 9000000001"),
        CommandStep.Of("lease grant abc"),
        CommandStep.Of("lease grant"),
        CommandStep.Of("put k1 v --lease={lease}"),
        CommandStep.Of("put k2 v --lease={lease}"),
        CommandStep.Of("get k1 -w json") with { Masks = ["\"lease\":[0-9]+"] },
        CommandStep.Of("lease timetolive {lease}") with { Masks = [Remaining] },
        CommandStep.Of("lease timetolive {lease} --keys") with { Masks = [Remaining, @"\[.*\]"] },
        CommandStep.Of("lease timetolive {lease} -w json") with { Masks = ["\"ttl\":[0-9]+"] },
        CommandStep.Of("lease timetolive {lease} -w fields") with { Masks = ["\"TTL\" : [0-9]+"] },
        CommandStep.Of("lease timetolive 7b"),
        CommandStep.Of("lease timetolive 7b -w json"),
        CommandStep.Of("lease timetolive xyz"),
        CommandStep.Of("lease keep-alive --once {lease}"),
        CommandStep.Of("lease keep-alive --once {lease} -w json"),
        CommandStep.Of("lease keep-alive --once 7b"),
        CommandStep.Of("put k1 v2 --ignore-lease"),
        CommandStep.Of("lease timetolive {lease} --keys -w json") with { Masks = ["\"ttl\":[0-9]+", "\"keys\":\\[.*\\]"] },
        CommandStep.Of("put k1 v3"),
        CommandStep.Of("lease timetolive {lease} --keys") with { Masks = [Remaining] },
        CommandStep.Of("lease revoke {lease}"),
        CommandStep.Of("lease revoke {lease}"),
        CommandStep.Of("lease revoke 7b"),
        CommandStep.Of("lease revoke"),
        CommandStep.Of("get k --prefix -w json"),
        CommandStep.Of("lease timetolive {lease}"),
        CommandStep.Of("lease keep-alive --once {lease}"),
    ];

    public static IReadOnlyList<CommandStep> Lock =>
    [
        CommandStep.Of("lock name echo held"),
        CommandStep.Of("lock name --ttl=60 -- echo held"),
        CommandStep.Of("lock name false"),
        CommandStep.Of("get name --prefix --keys-only"),
        CommandStep.Of("lease list"),
        CommandStep.Of("lock"),
    ];
}

/// <summary>The command watch: history, live events, and each kind of range.</summary>
internal static class WatchScripts
{
    public static IReadOnlyList<CommandStep> Watch =>
    [
        .. CommandScripts.Steps("put a 1", "put a 2", "put b 1", "put p/1 x", "put p/2 y", "del a", "put a 3", "del p/ --prefix"),
        Until("watch a --rev=2", 11),
        Until("watch a --rev=2 --prev-kv", 15),
        Until("watch p/ --prefix --rev=1", 10),
        Until("watch p/ --prefix --rev=1 --prev-kv", 14),
        Until("watch a c --rev=4", 8),
        Until("watch '' --prefix --rev=2", 25),
        Until("watch a --rev=2 -w json", 1),
        Until("watch a --rev=2 -w fields", 12),
        Until("watch live --rev=9", 9, "put live 1", "put live 2", "del live"),
        Until("watch range/ --prefix --prev-kv --rev=9", 11, "put range/1 1", "put range/2 2", "put range/1 3"),
        Until("watch a --rev=2 -- echo changed", 8),
        .. CommandScripts.Steps("compaction 8"),
        CommandStep.Of("watch a --rev=3"),
        Until("watch a --rev=8", 3),
        .. CommandScripts.Steps("watch", "watch a --from-key"),
    ];

    private static CommandStep Until(string words, int lines, params string[] meanwhile) => CommandStep.Of(words) with
    {
        StopAfterLines = lines,
        Meanwhile = [.. meanwhile.Select(CommandStep.Words)],
    };
}
