using System.Text;
using static WebEtcd.Testing.Fakes.StoredObject;

namespace WebEtcd.Testing.Fakes;

/// <summary>Values that are expensive or impossible to lay out. Each comes in two versions, and contains "needle" for searches.</summary>
public static class HardValues
{
    /// <summary>No list may show this word, as text or in base64.</summary>
    public const string Secret = "hunter2x9";

    public const string SecretInBase64 = "aHVudGVyMng5";

    private const string Resource = """{"apiVersion":"a.example/v1","kind":"Thing","metadata":{"name":"needle","uid":"1"},""";
    private const string JsonSecret = """{"apiVersion":"v1","kind":"Secret","metadata":{"name":"needle","uid":"1"},"data":{"a":"aHVudGVyMng5"},""";

    /// <summary>Values that a node with 256 MiB lays out and compares as it does small ones.</summary>
    public static IReadOnlyDictionary<string, Func<int, byte[]>> Ordinary { get; } = new Dictionary<string, Func<int, byte[]>>
    {
        ["flags"] = version => Utf8($$"""{"needle":{{version}},"items":[{{List(26_000, i => $$"""{"key":"k{{i}}","on":true,"w":[1,2,3],"s":{"a":1} }""")}}]}"""),
        ["tokens"] = version => Utf8($$"""{"needle":{{version}},"tokens":["{{Secret}}",{{List(30_000, i => $"\"t{i}\"")}}]}"""),
        ["definition"] = version => Utf8(Resource + $$"""
            "spec":{"version":{{version}},"properties":{ {{List(9000, i => $$"""
            "field{{i}}":{"description":"The key of the secret to select from. It must be a valid key.","type":"string","minLength":1}
            """)}} } } }
            """),
        ["config-map"] = version => Of("v1", "ConfigMap", Message(1, Text(1, "needle")), Entry(2, "a", Repeat("a key\n", 150_000) + version)),
        ["helm-release"] = version => Of("v1", "Secret", Message(1, Text(1, "needle")), Entry(2, "release", Secret + Repeat("H4sI", 200_000) + version)),
        ["lines"] = version => Utf8("needle\n" + Repeat("line\n", 200_000) + version),
    };

    /// <summary>Values that are damaged, or made to be expensive.</summary>
    public static IReadOnlyDictionary<string, Func<int, byte[]>> Crafted { get; } = new Dictionary<string, Func<int, byte[]>>
    {
        ["nested-envelopes"] = version => Envelopes(4000, Of("v1", "Secret", Entry(2, "needle", Secret + version))),
        ["unknown-fields"] = version => Of(
            "authorization.k8s.io/v1",
            "SubjectAccessReview",
            Message(2, Message(5, Text(1, Repeat("needle", 10_000)), Message(2, [.. Enumerable.Repeat(Number(9, version), 35_000)])))),
        ["empty-containers"] = version => Of("v1", "Pod", Message(1, Text(1, $"needle{version}")), Message(2, [.. Enumerable.Repeat(Message(2), 600_000)])),
        ["deep-resource"] = version => Utf8($"{Resource}\"spec\":{Lists(95, 150_000, version)}}}"),
        ["deep-json"] = version => Utf8($"[\"needle\",{Lists(250, 130_000, version)}]"),
        ["deep-small-json"] = version => Utf8($"[\"needle\",{Lists(250, 30_000, version)}]"),
        ["too-deep-password"] = version => Utf8($$"""{"name":"db-password","needle":{{Lists(300, 1, version)}},"value":"{{Secret}}"}"""),
        ["numbers"] = version => Utf8($$"""{"needle":"key","n":{{Lists(1, 690_000, version)}}}"""),
        ["many-tokens"] = version => Utf8($$"""{"needle":"{{version}}","tokens":["{{Secret}}",{{Lists(1, 600_000, version)}}]}"""),
        ["long-field"] = version => Utf8($$"""{"needle{{Repeat("n", 500_000)}}":{ {{List(30_000, i => $"\"f{i}\":{version}")}} } }"""),
        ["unfinished-pem"] = version => Utf8(Repeat("-----BEGIN A-----\n", 70_000) + "needle" + version),
        ["long-escaped-name"] = version => Utf8($$"""{"needle\n{{Repeat("key ", 350_000)}}":{{version}}}"""),
        ["deep-xml"] = version => Utf8(Repeat("<a>", 35_000) + "needle" + version + Repeat("</a>", 35_000)),
        ["open-escape"] = version => Utf8($"needle = {version}\nb = 2\ndir: \"C:\\"),
        ["repeated-toml-key"] = version => Utf8($"needle = \"{version}{Repeat("x", 32_000)}\"\n{Repeat("needle=1\n", 3000)}b = [\n\": \"]\n"),
        ["long-toml-header"] = version => Utf8(
            $"[{Repeat("a.", 16_383)}a]\nneedle = {version}\n{List(3500, i => $"k{i}=1").Replace(',', '\n')}\nb = [\n\": \"]\n"),
        ["repeated-name"] = version => Utf8($"{Resource}\"spec\":{{\"a\":1,\"a\":{version}}}}}"),
        ["half-emoji"] = version => Utf8($"{Resource}\"spec\":\"{version}\\ud83d\"}}"),
        ["latin-1"] = version => Encoding.Latin1.GetBytes($"{Resource}\"spec\":\"{version}é\"}}"),
    };

    /// <summary>Kubernetes Secrets that are recognized, but cannot be laid out with 256 MiB.</summary>
    public static IReadOnlyDictionary<string, Func<int, byte[]>> Secrets { get; } = new Dictionary<string, Func<int, byte[]>>
    {
        ["cut"] = version => Of("v1", "Secret", Entry(2, "needle", Secret + version), Text(3, "Opaque"))[..^2],
        ["damaged"] = version => Of("v1", "Secret", Entry(2, "needle", Secret + version), [0x1a, 0x7f]),
        ["wide"] = version => Of("v1", "Secret", Entry(2, "needle", Secret + version), Message(1, [.. Enumerable.Repeat(Message(13), 600_000)])),
        ["repeating"] = version => Utf8($"{JsonSecret}\"type\":1,\"type\":{version}}}"),
        ["deep"] = version => Utf8($"{JsonSecret}\"x\":{Lists(200, 1, version)}}}"),
        ["large"] = version => Utf8($"{JsonSecret}\"x\":{Lists(1, 600_000, version)}}}"),
    };

    public static string Repeat(string text, int count) => new StringBuilder().Insert(0, text, count).ToString();

    /// <summary>Numbers within nested lists.</summary>
    public static string Lists(int levels, int items, int last) => $"{Repeat("[", levels)}{Repeat("1,", items - 1)}{last}{Repeat("]", levels)}";

    /// <summary>Wraps an object in Kubernetes lists, each with an envelope of its own.</summary>
    public static byte[] Envelopes(int levels, byte[] inner) =>
        Enumerable.Range(0, levels).Aggregate(inner, (value, _) => [.. Of("v1", "List")[..^2], .. Bytes(2, Bytes(2, Bytes(1, value)))]);

    private static string List(int count, Func<int, string> item) => string.Join(',', Enumerable.Range(0, count).Select(item));

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);
}
