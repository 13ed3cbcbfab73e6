using System.Text;
using WebEtcd.Fuzz.Tests.Engine;
using WebEtcd.Fuzz.Tests.Targets;
using static WebEtcd.Testing.Fakes.StoredObject;

namespace WebEtcd.Fuzz.Tests;

/// <summary>
/// Gives each recursive construct to its parsers, very deep, and both deep and wide. The fuzzer's inputs are too short for that. A parser
/// fails by an exception, by the limit of <see cref="Allocation"/>, or by a stack overflow that ends the tests.
/// </summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class NestingTests
{
    private const int Deep = 10_000;
    private const int Wide = 100_000;
    private const int StackBytes = 1 << 20;
    private const string Resource = """{"apiVersion":"v1","kind":"A","metadata":{"uid":"1"},"key":""";

    private static readonly Action<byte[]>[] Values = [ValueTargets.Kubernetes, ValueTargets.View, CompareWithChanged];
    private static readonly Action<byte[]>[] Documents = [.. Values, FileTargets.Import, TextTargets.ConfigFile];
    private static readonly Action<byte[]>[] Json = [.. Documents, ApiTargets.Gateway, ApiTargets.Transaction, ApiTargets.Token];

    private static readonly Dictionary<string, (Func<int, int, byte[]> Make, Action<byte[]>[] Parsers)> Constructs = new()
    {
        ["JSON lists"] = (Nested("{\"key\":", "[", "#1", "]", "}"), Json),
        ["JSON objects"] = (Nested("", "{\"key\":", "[#1]", "}", ""), Json),
        ["JSON with comments"] = (Nested("{/**/\"key\":", "[/**/", "#1", "]", "}"), Json),
        ["lists of a custom resource"] = (Nested(Resource, "[", "#1", "]", "}"), Values),
        ["lines of a custom resource"] = (Nested(Resource, "{\"a\":", "\"#\"", "}", "}", item: "1\\n"), Values),
        ["transactions in JSON"] =
            (Nested("", "{\"success\":[{\"request_txn\":", "{\"compare\":[#{}]}", "}]}", "", item: "null,"), [ApiTargets.Gateway]),
        ["YAML brackets"] = (Nested("key: ", "[", "#1", "]", "\n"), Documents),
        ["YAML braces"] = (Nested("key: ", "{a: ", "[#1]", "}", "\n"), Documents),
        ["YAML dashes"] = (Nested("key:\n", "- ", "[#1]", "", "\n"), Documents),
        ["YAML explicit names"] = (Nested("key:\n ", "? ", "[#1]", "", "\n"), Documents),
        ["YAML aliases"] = ((depth, width) => Aliases("[*a#,*a#]", depth, width), Documents),
        ["YAML merges"] = ((depth, width) => Aliases("{<<: [*a#,*a#]}", depth, width), Documents),
        ["TOML arrays"] = (Nested("[a]\nkey = ", "[", "#1", "]", "\n"), Documents),
        ["TOML inline tables"] = (Nested("[a]\nkey = ", "{a=", "[#1]", "}", "\n"), Documents),
        ["TOML dotted names"] = (Nested("[a]\n", "a.", "key = [#1]", "", "\n"), Documents),
        ["XML elements"] = (Nested("", "<key>", "#1", "</key>", "", item: "<b/>"), Documents),
        ["folders of an export"] = (Nested("", "a/", "b;#", "", "", item: "1\n"), [FileTargets.Export]),
        ["groups of a pattern"] = (Nested("", "(", "#b", ")", "\n$1\nab", item: "a|"), [TextTargets.Replace]),
        ["Kubernetes envelopes"] = (Envelopes, Values),
        ["protobuf groups"] = ((depth, width) => Of("v1", "ConfigMap", Groups(depth, width)), Values),
        ["protobuf groups between members"] = (Groups, [PeerTargets.RaftMessage, PeerTargets.Record]),
        ["transactions in protobuf"] = (Transactions, [ApiTargets.GrpcFrames]),
    };

    /// <summary>Texts that are short enough for every check, and whose many short parts could each take much memory.</summary>
    private static readonly Dictionary<string, string> Repetitions = new()
    {
        ["a repeated TOML key"] = $"a=\"{Times("x", 32_000)}\"\n{Times("a=1\n", 8000)}",
        ["a repeated TOML table"] = $"[a]\nb=\"{Times("x", 32_000)}\"\n{Times("[a]\n", 8000)}",
        ["TOML keys below a long header"] = $"[{Times("a.", 16_383)}a]\n{Numbered("k#=1\n", 4000)}",
        ["TOML keys after many items"] = $"a=[{Times("1,", 16_382)}{{{Numbered("k#=1,", 4000)}z=1}}]\n",
        ["TOML with a mistake in each character"] = $"a=[{Times("{", 128_000)}\n",
        ["lines after a long secret"] = $"z: 1\npassword: |{Times("x", 64_000)}\n{Times("a=1\n", 16_000)}",
        ["YAML tags with a long prefix"] = $"%TAG ! !{Times("x", 30_000)}\n---\nk:\n{Times("- !a 1\n", 5000)}",
    };

    public static TheoryData<string> NamesOfRepetitions => [.. Repetitions.Keys];

    public static TheoryData<string> Names => [.. Constructs.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_construct_is_nested_10000_times(string name) => Parse(name, Deep, 1);

    /// <summary>The depths lie just below the limits of the parsers. The smaller width lies below their limits of size.</summary>
    [Theory]
    [MemberData(nameof(Names))]
    public void A_construct_is_deep_and_wide(string name)
    {
        foreach ((int depth, int width) in new[] { (30, Wide), (60, Wide / 4), (95, Wide / 4), (95, Wide), (250, Wide) })
        {
            Parse(name, depth, width);
        }
    }

    [Theory]
    [MemberData(nameof(NamesOfRepetitions))]
    public void Many_short_parts_take_little_memory(string name)
    {
        byte[] input = Encoding.UTF8.GetBytes(Repetitions[name]);
        ValueTargets.View(input);
        FileTargets.Import(input);
    }

    private static void Parse(string name, int depth, int width)
    {
        byte[] input = Constructs[name].Make(depth, width);
        foreach (Action<byte[]> parser in Constructs[name].Parsers)
        {
            Exception? failure = null;
            Thread thread = new(() => failure = Record.Exception(() => parser(input)), StackBytes);
            thread.Start();
            thread.Join();
            Assert.True(failure is null, $"{parser.Method.Name} fails at depth {depth} and width {width}: {failure}");
        }
    }

    private static void CompareWithChanged(byte[] value) =>
        ValueTargets.Compare(value, [.. value.Select((letter, at) => letter == '1' && at > value.Length / 2 ? (byte)'2' : letter)]);

    /// <param name="core">The innermost text. Its # stands for the items that make it wide.</param>
    private static Func<int, int, byte[]> Nested(string start, string open, string core, string close, string end, string item = "1,") =>
        (depth, width) => Encoding.UTF8.GetBytes(
            start + Times(open, depth) + core.Replace("#", Times(item, width), StringComparison.Ordinal) + Times(close, depth) + end);

    /// <param name="level">Each # stands for the number of the level before.</param>
    private static byte[] Aliases(string level, int depth, int width) => Encoding.UTF8.GetBytes(
        $"key: &a0 {{b: [{Times("1,", width)}1]}}\n"
        + string.Concat(Enumerable.Range(0, depth).Select(before => $"k{before}: &a{before + 1} {level.Replace("#", $"{before}", StringComparison.Ordinal)}\n")));

    private static byte[] Envelopes(int depth, int width) =>
        Wrapped(Of("v1", "ConfigMap", Entry(2, "a", Times("1\n", width))), depth, inner => Of("v1", "List", Message(2, Bytes(1, inner))));

    private static byte[] Transactions(int depth, int width)
    {
        byte[] message = Wrapped([.. Enumerable.Repeat(Message(1), width).SelectMany(field => field)], depth, inner => Message(2, Bytes(4, inner)));
        return [0, .. BitConverter.GetBytes(System.Net.IPAddress.HostToNetworkOrder(message.Length)), .. message];
    }

    // The tags that start and end a group with the number 15.
    private static byte[] Groups(int depth, int width) =>
        [.. Enumerable.Repeat((byte)0x7B, depth), .. Enumerable.Repeat(Number(1, 1), width).SelectMany(field => field), .. Enumerable.Repeat((byte)0x7C, depth)];

    private static byte[] Wrapped(byte[] core, int depth, Func<byte[], byte[]> wrap) => Enumerable.Range(0, depth).Aggregate(core, (inner, _) => wrap(inner));

    private static string Numbered(string text, int count) =>
        string.Concat(Enumerable.Range(0, count).Select(number => text.Replace("#", $"{number}", StringComparison.Ordinal)));

    private static string Times(string text, int count) => new StringBuilder().Insert(0, text, count).ToString();
}
