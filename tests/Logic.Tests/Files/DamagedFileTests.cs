using System.IO.Compression;
using System.Text;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;
using WebEtcd.Testing;

namespace WebEtcd.Logic.Tests.Files;

/// <summary>No file makes a reader crash or hang: it gives keys, or is refused with a reason.</summary>
public sealed class DamagedFileTests
{
    private const int Repeats = 100_000;
    private const string Yaml = """
        # Settings
        base: &a {host: "db\t1", ports: [80, 443]}
        web:
          <<: *a
          motd: |-
            one
            two
          key: !!binary /w==
          list:
          - 'x'
          - ? y
            : >
              z
        ---
        other: ~
        """;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);
    private static readonly int Seeds = LongRun.Count(quick: 2000, medium: 2000, large: 100_000);

    private static readonly NamedValue[] Values =
    [
        new("/a/bad:name"u8.ToArray(), [0, 255]),
        new("app/motd"u8.ToArray(), "one one one one one\ntwo"u8.ToArray()),
        new("app/port"u8.ToArray(), "8080"u8.ToArray()),
    ];

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("a.yaml", Yaml)]
    [InlineData("a.json", """/* c */ {"a": {"b": 1.5, "c": null, "d": [1, {"e": "\u00e9"}]}, "f": "!!binary /w==",}""")]
    [InlineData("a.json", """{"header":{"cluster_id":1},"kvs":[{"key":"YQ==","value":"MQ=="},{"key":"Yg=="}],"count":2}""")]
    [InlineData("a.json", """{"revision":4,"count":1,"keys":[{"key":"a","value64":"MQ==","createRevision":2}]}""")]
    [InlineData("a.env", "# etcd folder: app/\nexport A=b # c\n\"d e\"=\"f\\n\\\"\"\nG='h\ni'\n")]
    [InlineData("a.properties", "! c\na = b\\\n  c\nd\\:e:\\u00e9\n")]
    public Task Changed_texts_are_read_or_refused(string name, string text) => ChangeAsync(name, Encoding.UTF8.GetBytes(text));

    [Theory]
    [InlineData(KeyFileFormat.Json)]
    [InlineData(KeyFileFormat.Yaml)]
    [InlineData(KeyFileFormat.Env)]
    [InlineData(KeyFileFormat.Zip)]
    public Task Changed_exports_are_read_or_refused(KeyFileFormat format) => ChangeAsync(KeyFiles.NameOf(format, []), KeyFiles.Write(format, Values));

    [Fact]
    public void A_wrong_checksum_names_its_file()
    {
        using MemoryStream file = new();
        using (ZipArchive archive = new(file, ZipArchiveMode.Create))
        {
            using Stream entry = archive.CreateEntry("app/port", CompressionLevel.NoCompression).Open();
            entry.Write("5432"u8);
        }

        byte[] zip = file.ToArray();
        zip[zip.AsSpan().IndexOf("5432"u8)]++;
        Assert.Contains("app/port is damaged", Assert.Throws<InvalidDataException>(() => KeyFiles.Read("a.zip", zip)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void No_changed_bit_of_a_zip_changes_its_keys()
    {
        byte[] zip = KeyFiles.Write(KeyFileFormat.Zip, Values);
        for (int bit = 0; bit < zip.Length * 8; bit++)
        {
            byte[] damaged = [.. zip];
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            if (TryRead("a.zip", damaged) is { } file)
            {
                Assert.Equal($"bit {bit}: {Told(Values)}", $"bit {bit}: {Told(file.Values)}");
            }
        }
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("[")]
    [InlineData("{a: ")]
    [InlineData("- ")]
    [InlineData("? ")]
    [InlineData("&a ")]
    [InlineData("!t ")]
    [InlineData("]")]
    [InlineData(",")]
    [InlineData("a: ")]
    [InlineData("---\n")]
    [InlineData("...\n")]
    [InlineData("#\n")]
    [InlineData("%A\n")]
    [InlineData("\n")]
    [InlineData("/*")]
    [InlineData("\"\\")]
    public Task Endless_repetition_ends(string piece) => Task.Run(() =>
    {
        string repeated = string.Concat(Enumerable.Repeat(piece, Repeats));
        foreach (string text in new[] { repeated, "a: [" + repeated })
        {
            Assert.Null(TryRead("", Encoding.UTF8.GetBytes(text)));
            _ = DraftCheck.Of(text, ValueFormat.Yaml);
        }
    }).WaitAsync(Deadline);

    [Fact]
    public void A_chain_of_aliases_counts_as_nesting()
    {
        IEnumerable<string> links = Enumerable.Range(1, 5000).Select(i => $"a{i}: &a{i} [*a{i - 1}]\n");
        byte[] text = Encoding.UTF8.GetBytes("a0: &a0 1\n" + string.Concat(links));
        Assert.Contains("levels deep", Assert.Throws<InvalidDataException>(() => KeyFiles.Read("a.yaml", text)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a.json", "{\"#\": ", "}")]
    [InlineData("a.yaml", "? #\n: ", "")]
    public void A_long_folder_is_copied_only_for_its_keys_and_empty_objects(string fileName, string start, string end)
    {
        string folder = new('n', 400_000);
        string deep = Times("{\"a\": ", 60) + "{}" + Times("}", 60);
        byte[] Text(int keys) => Encoding.UTF8.GetBytes(
            start.Replace("#", folder, StringComparison.Ordinal)
            + $"{{\"a\": {deep}{Times(", \"c\": 1", keys)}}}{end}");

        long before = GC.GetAllocatedBytesForCurrentThread();
        KeyFile file = KeyFiles.Read(fileName, Text(keys: 1), mostBytes: 1 << 20);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20 << 20);
        Assert.Equal(folder + "/c", Encoding.UTF8.GetString(Assert.Single(file.Values).Name));
        Assert.Throws<InvalidDataException>(() => KeyFiles.Read(fileName, Text(keys: 2), mostBytes: 1 << 20));

        static string Times(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
    }

    [Fact]
    public void A_zip_whose_entries_share_their_data_is_refused()
    {
        byte[] value = new byte[1000];
        new Random(1).NextBytes(value);
        byte[] zip = KeyFiles.Write(KeyFileFormat.Zip, [new("a"u8.ToArray(), value)]);
        Assert.Equal(value, Assert.Single(KeyFiles.Read("a.zip", zip).Values).Value);

        // The last record has the number of entries twice, and then the size and the position of their directory.
        byte[] last = zip[^22..];
        byte[] entry = zip[BitConverter.ToInt32(last, 16)..^22];
        (last[8], last[10], last[12]) = (2, 2, (byte)(2 * entry.Length));
        byte[] shared = [.. zip[..^22], .. entry, .. last];
        Assert.Contains("damaged", Assert.Throws<InvalidDataException>(() => KeyFiles.Read("a.zip", shared)).Message, StringComparison.Ordinal);
    }

    private static async Task ChangeAsync(string name, byte[] valid)
    {
        Assert.NotEmpty(KeyFiles.Read(name, valid).Values);
        int seed = 0;
        void ReadAll()
        {
            while (++seed <= Seeds)
            {
                byte[] changed = FileMutations.Of(valid, seed);
                TryRead(seed % 2 == 0 ? name : "", changed);
                _ = DraftCheck.Of(Encoding.UTF8.GetString(changed), ValueFormat.Yaml);
            }
        }

        Exception? failure = await Record.ExceptionAsync(() => Task.Run(ReadAll).WaitAsync(Deadline));
        Assert.True(failure is null, $"seed {seed}: {failure}");
    }

    private static KeyFile? TryRead(string name, byte[] content)
    {
        try
        {
            return KeyFiles.Read(name, content);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    private static string Told(IEnumerable<NamedValue> values) => string.Join('|', values.Select(value => $"{KeyText.Format(value.Name)}={KeyText.Format(value.Value)}"));
}
