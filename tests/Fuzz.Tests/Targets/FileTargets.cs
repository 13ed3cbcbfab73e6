using System.Text;
using WebEtcd.Fuzz.Tests.Engine;
using WebEtcd.Logic.Files;

namespace WebEtcd.Fuzz.Tests.Targets;

/// <summary>Imports and exports.</summary>
internal static class FileTargets
{
    /// <summary>The largest file of a node with the smallest memory limit.</summary>
    private const int MostBytes = 6 << 20;

    private static readonly string[] FileNames = ["", "a.json", "a.yaml", "a.env", "a.properties", "a.toml"];

    public static Target[] List { get; } =
    [
        new("import", Import, ImportSeeds) { WordsOf = ["WebEtcd.Logic.Files"], Weight = 4 },
        new("export", Export, ExportSeeds) { WordsOf = ["WebEtcd.Logic.Files", "WebEtcd.Logic.Formatting.Kubernetes.Yaml"], Weight = 4 },
    ];

    public static void Import(byte[] input)
    {
        foreach (string name in FileNames)
        {
            Target.Accepts<InvalidDataException>(() => KeyFiles.Read(name, input, MostBytes));
        }
    }

    /// <param name="input">Names and values in turn, with a semicolon between them.</param>
    public static void Export(byte[] input)
    {
        NamedValue[] values = InKeyOrder(Encoding.Latin1.GetString(input).Split(';').Chunk(2).Select(
            pair => new NamedValue(Encoding.Latin1.GetBytes(pair[0]), Encoding.Latin1.GetBytes(pair.ElementAtOrDefault(1) ?? ""))));
        foreach (KeyFileFormat format in Enum.GetValues<KeyFileFormat>())
        {
            // YAML refuses long names. An escape has six characters at most.
            bool mayRefuse = format == KeyFileFormat.Yaml && values.Any(value => value.Name.Length > 160);
            if (!mayRefuse || Target.Accepts<InvalidDataException>(() => KeyFiles.Write(format, values)))
            {
                RoundTrip(format, values, isRelative: input.Length % 2 == 1);
            }
        }
    }

    /// <summary>Requires that an export is imported as the same keys, with the name of its file and without it.</summary>
    public static void RoundTrip(KeyFileFormat format, NamedValue[] values, bool isRelative = false)
    {
        byte[] file = KeyFiles.Write(format, values, isRelative: isRelative);
        foreach (string name in new[] { "", KeyFiles.NameOf(format, []) })
        {
            KeyFile read = KeyFiles.Read(name, file);
            Assert.Equal(values.Select(Describe), read.Values.Select(Describe));
            Assert.Equal((isRelative, 0), (read.IsRelative, read.Repeated));
        }
    }

    public static NamedValue[] InKeyOrder(IEnumerable<NamedValue> values) =>
        [.. values.DistinctBy(TextOfName).OrderBy(TextOfName, StringComparer.Ordinal)];

    private static string TextOfName(NamedValue value) => Encoding.Latin1.GetString(value.Name);

    private static (string Name, string Value) Describe(NamedValue value) => (TextOfName(value), Encoding.Latin1.GetString(value.Value));

    private static IEnumerable<byte[]> ImportSeeds() =>
    [
        .. Target.Texts(
            """{"a":{"b":"x","c":[1,{"d":null}],"e":"!!binary /w=="}, /* f */ "g":1.5,}""",
            """{"header":{"cluster_id":1,"member_id":2},"kvs":[{"key":"YQ==","value":"Yg=="}],"count":1}""",
            """{"revision":3,"count":1,"keys":[{"key":"a","value64":"Yg=="}]}""",
            """{"error":{"code":3,"message":"no"}}""",
            """[{"key":"a","flags":0,"value":"Yg=="}]""",
            "base: &b\n  a: !!binary /w==\nown:\n  <<: *b\n  text: |+\n    x\n  list: [1, !!bool on, {c: 'd'}]\n---\n? e\n: \"\\u00e9\"\n",
            "# etcd folder: /a/\nexport A=1 # b\n\"c d\"=\"e\\n\"\nF='g\nh'\n",
            "a.b = c\\\n  d\n! e\nf:\\u00e9\n#---\nspring.profiles=x\n",
            "[a]\nb = 1\n"),
        Encoding.Unicode.GetBytes("\uFEFFa: é\n"),
        Encoding.Latin1.GetBytes("a=é\n"),
        KeyFiles.Write(KeyFileFormat.Zip, [new("/a/b"u8.ToArray(), [1]), new("c:"u8.ToArray(), new byte[100])]),
    ];

    private static IEnumerable<byte[]> ExportSeeds() => Target.Texts(
        "/a/b;1;/a/c;x\ny\n;/a;é;d e;'\"",
        "r/GET *;a;r/POST *;  \nb",
        "header/cluster_id;1;count;2",
        "_root/a;;_keys/0;\u0001;A;!!binary /w==;a;$b");
}
