using System.Text;
using Google.Protobuf;
using WebEtcd.Fuzz.Tests.Engine;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Repeats;
using WebEtcd.Logic.Tests.Values;
using WebEtcd.Shared.Memory;
using static WebEtcd.Testing.Fakes.StoredObject;

namespace WebEtcd.Fuzz.Tests.Targets;

/// <summary>All that interprets a stored value. None of it may throw, even without the fallback that would hide a bug.</summary>
internal static class ValueTargets
{
    private const int ShownBytes = 256 << 10;

    private static readonly byte[] Key = "app/settings"u8.ToArray();

    public static Target[] List { get; } =
    [
        new("kubernetes", Kubernetes, Objects) { WordsOf = ["WebEtcd.Logic.Formatting.Kubernetes"], Weight = 4 },
        new("viewer", View, () => [.. Documents(), .. Objects()]) { WordsOf = ["WebEtcd.Logic.Formatting"], Weight = 6 },
        new("diff", Compare, Pairs) { WordsOf = ["WebEtcd.Logic.Diffs", "WebEtcd.Logic.Repeats", "WebEtcd.Logic.Formatting.Secret"], Weight = 4 },
    ];

    public static void Kubernetes(byte[] value)
    {
        Interpret(() => KubernetesYaml.IsObject(value));
        Interpret(() => KubernetesYaml.IsSecret(value));
        Interpret(() => RowValue.OfObject(value));
        Interpret(() => KubernetesYaml.Of(value, revision: 7)?.BodyLines().Count());
        Interpret(() => KubernetesYaml.Of(value, secrets: SecretDisplay.Compared, withManagedFields: true));
    }

    public static void View(byte[] value)
    {
        Interpret(() => Secrets.Hide(Key, value));
        Interpret(() => Secrets.HideStart(Key, value, isWhole: false));
        Interpret(() => ValueText.Suggest(value));
        string text = Encoding.UTF8.GetString(value);
        foreach (ValueFormat format in Enum.GetValues<ValueFormat>())
        {
            Interpret(() => ValueText.Of(value, format, ShownBytes));
            Interpret(() => ValueText.OfOpenKey(value, format, ShownBytes, SecretDisplay.Hidden));
            Interpret(() => DraftCheck.Of(text, format, isLenient: value.Length % 2 == 1));
        }
    }

    /// <param name="input">Two versions of a value, with the byte 0x1E between them.</param>
    public static void Compare(byte[] input)
    {
        int end = Array.IndexOf(input, (byte)0x1E);
        Compare(end < 0 ? [] : input[..end], input[(end + 1)..]);
    }

    public static void Compare(byte[] older, byte[] newer)
    {
        (ByteString before, ByteString after) = (ByteString.CopyFrom(older), ByteString.CopyFrom(newer));
        Interpret(() => ValueDiff.Of(before, after));
        Interpret(() => DiffBrief.Of(before, after));
        Interpret(() => HiddenPair.Of(Key, before, after, isReplacement: newer.Length % 2 == 1));
        Interpret(() => Repeat.Of([newer, older]));
        (string old, string now) = (before.ToStringUtf8(), after.ToStringUtf8());
        Interpret(() => SyntaxBreak.Of(Key, older, newer));
        Interpret(() => LineMerge.Of(old, now, "a\n" + old));
    }

    private static void Interpret<T>(Func<T> call)
    {
        using IDisposable noFallback = ValueHosts.WithoutFallback();
        using IDisposable smallNode = ValueHosts.WithMemoryLimit(Ceilings.MinLimitBytes);
        ValueHosts.RunAsRequest(() =>
        {
            Allocation.Limit(() => call());
            return true;
        });
    }

    private static IEnumerable<byte[]> Documents() => Target.Texts(
        """{"db":{"password":"a","tokens":["b",{"c":1.5}],"url":"x://u:p@h"},"env":[{"name":"API_KEY","value":"d"}],"e":"{\"secret\":1}"}""",
        "{\n  // a\n  \"key\": \"b\",\n}",
        "db:\n  password: |\n    a\n  list: [&b 1, *b]\n- name: TOKEN\n  value: c\n",
        "[db]\npassword = \"a\\u00e9\"\nports = [1, {b = 2020-01-02T03:04:05Z}]\n[[c.d]]\ntext = '''\ne'''\n",
        "[a]\ndir = \"C:\\",
        "<?xml version=\"1.0\"?><a password=\"b\"><add key=\"secret\" value=\"c\"/><token><![CDATA[d]]></token></a>",
        "export API_KEY='a'\nAuthorization: Bearer b\n",
        "-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----\n-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n",
        "GIF89a\u0001\0\u0001\0");

    private static IEnumerable<byte[]> Objects()
    {
        byte[] metadata = Message(
            1, Text(1, "a"), Text(3, "b"), Message(8, Number(1, 1767323045)), Entry(12, "c", "d\ne"), Message(17, Message(7, Text(1, """{"f:a":{}}"""))));
        byte[] container = Message(2, Text(1, "web"), Message(6, Number(3, 80)), Message(8, Message(1, Text(1, "cpu"), Message(2, Text(1, "1m")))));
        byte[] strategy = Message(4, Message(2, Message(1, Number(1, 1), Text(3, "25%"))));
        byte[] secret = Of("v1", "Secret", metadata, Entry(2, "password", "f"));
        return
        [
            secret,
            Of("apps/v1", "Deployment", metadata, Message(2, Number(1, 2), Message(3, Message(2, container)), strategy)),
            Of("coordination.k8s.io/v1", "Lease", Message(2, Text(1, "a"), Message(4, Number(1, 1767323045), Number(2, 5000)))),
            Of("v1", "List", Message(2, Bytes(1, secret)), Message(2, Text(1, """{"a":[[1]]}""")), Text(99, "b")),
            .. Target.Texts(
                """{"apiVersion":"a/v1","kind":"B","metadata":{"uid":"1","name":"c","managedFields":[{}]},"spec":{"d":[[1],{"e":"f\ng"}]}}""",
                """{"kind":"Secret","apiVersion":"v1","metadata":{"uid":"1","annotations":{"a":"b"}},"data":{"c":"ZA=="},"stringData":{"e":"f"}}""",
                """{"apiVersion":"v1","kind":"A","metadata":{"uid":"1"},"b":{"c":"\ud83d","d":1,"d":2}}"""),
        ];
    }

    private static IEnumerable<byte[]> Pairs() => Documents().Concat(Objects()).Select(value =>
        (byte[])[.. value, 0x1E, .. value.Select(letter => letter == 'b' ? (byte)'x' : letter)]);
}
