using System.IO.Compression;
using System.Text;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Tests.Files;

/// <summary>Exports that a reader could mistake, and exports that are much larger than their keys.</summary>
public sealed class ExportTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData("header/cluster_id|count", true)]
    [InlineData("header/cluster_id/a|kvs", true)]
    [InlineData("header/cluster_id|header/member_id|header/raft_term|header/revision", true)]
    [InlineData("Header/cluster_id|count", true)]
    [InlineData("result/header/cluster_id|result/count", true)]
    [InlineData("header/member_id|count|result", false)]
    [InlineData("header|result/header", false)]
    public void Keys_like_an_answer_of_etcd_are_imported_from_JSON(string names, bool isMarked)
    {
        NamedValue[] values = Keys(names.Split('|'));
        Assert.StartsWith(isMarked ? "\t {" : "{", TextOf(KeyFileFormat.Json, values), StringComparison.Ordinal);
        foreach (bool isRelative in new[] { false, true })
        {
            KeyFile read = KeyFiles.Read("", KeyFiles.Write(KeyFileFormat.Json, values, isRelative: isRelative));
            Assert.Equal(Told(values), Told(read.Values));
            Assert.Equal(isRelative, read.IsRelative);
        }
    }

    [Theory]
    [InlineData("r/GET *|r/POST *", "1", "r:\n  'GET *': \"1\"\n  POST *: \"1\"\n")]
    [InlineData("a *b c", "x *", "a *b c: x *\n")]
    [InlineData("a", "  \nb", "a: \"  \\nb\"\n")]
    [InlineData("a", " \nb", "a: |2-\n   \n  b\n")]
    [InlineData("a", "  b\nc", "a: |2-\n    b\n  c\n")]
    [InlineData("a=b", "c", "---\na=b: c\n")]
    [InlineData("<a", "b>", "---\n<a: b>\n")]
    [InlineData("/*", "a*/{", "---\n/*: a*/{\n")]
    [InlineData("\u00A0{", "a", "---\n\u00A0{: a\n")]
    [InlineData("export \"a", "b\"=c", "---\nexport \"a: b\"=c\n")]
    public void YAML_has_quotes_and_a_start_only_where_the_import_needs_them(string names, string value, string yaml)
    {
        NamedValue[] values = Keys(names.Split('|'), value);
        Assert.Equal(yaml, TextOf(KeyFileFormat.Yaml, values));
        Assert.Equal(Told(values), Told(KeyFiles.Read("", Encoding.UTF8.GetBytes(yaml)).Values));
    }

    [Fact]
    public void YAML_refuses_a_name_whose_quotes_make_it_too_long()
    {
        NamedValue[] longest = Keys(["a/" + new string('\'', 511)]);
        Assert.Equal(Told(longest), Told(KeyFiles.Read("", KeyFiles.Write(KeyFileFormat.Yaml, longest)).Values));
        Assert.Throws<InvalidDataException>(() => KeyFiles.Write(KeyFileFormat.Yaml, Keys(["a/" + new string('\'', 511) + "b"])));
    }

    [Theory]
    [InlineData("jobs:\n  0 3 * * *: backup\n", 2)]
    [InlineData("jobs:\n  a *:\tb\n", 2)]
    [InlineData("jobs:\n  a *:\n", 2)]
    [InlineData("jobs:\n  a *:\n\n    b\n", 2)]
    [InlineData("jobs: x\n  a *: b\n", 1)]
    [InlineData("jobs:\n- a *.txt: b\n", 2)]
    [InlineData("jobs:\n- |\n  x\n- a *: b\n", 4)]
    [InlineData("jobs:\n-\n- a *: b\n", 3)]
    [InlineData("jobs: {a *: b}\n", 1)]
    [InlineData("jobs: {a: b, c:}\n", 1)]
    [InlineData("hosts: ['localhost', ::1]\n", 1)]
    [InlineData("a: 1\nports: [\"x\", :8080]\n", 2)]
    [InlineData("ports: [80]\n'listen': :8080\n", 2)]
    [InlineData("ports: [80]\n'listen': &a :8080\n", 2)]
    [InlineData("a:\n- [80]\n- :b\n", 3)]
    [InlineData("'a': [&b :c]\n", 1)]
    public void YAML_with_an_overlooked_colon_is_refused_by_the_import(string yaml, int line)
    {
        InvalidDataException error = Assert.Throws<InvalidDataException>(() => KeyFiles.Read("a.yaml", Encoding.UTF8.GetBytes(yaml)));
        Assert.Matches($"^Line {line} .* in quotes", error.Message);
        Assert.Null(YamlReader.Check(yaml));
    }

    [Theory]
    [InlineData("std:: a\n", "std: -> a")]
    [InlineData("😀:: a\n", "😀: -> a")]
    [InlineData("a: 1\nb *: 2\n", "a -> 1\nb * -> 2")]
    [InlineData("a:\n  'b *': 2\n", "a/b * -> 2")]
    [InlineData("a:\n  'b: c:'\n", "a -> b: c:")]
    [InlineData("a: ls *.txt: b\n", "a -> ls *.txt: b")]
    [InlineData("a:\n  http://b:1\n", "a -> http://b:1")]
    [InlineData("ip: [::]\n", "ip -> [\"::\"]")]
    [InlineData("a: {ip: ::}\n", "a/ip -> ::")]
    [InlineData("a: [x, ::1]\n", "a -> [\"x\",\"::1\"]")]
    [InlineData("a: ['x', '::1']\n", "a -> [\"x\",\"::1\"]")]
    [InlineData("a: [1]\nb: :80\n", "a -> [1]\nb -> :80")]
    [InlineData("a: {\"b\":1,'c' :x}\n", "a/b -> 1\na/c -> x")]
    [InlineData(":a: :b\n", ":a -> :b")]
    public void Other_colons_are_imported(string yaml, string keys) =>
        Assert.Equal(keys, Told(KeyFiles.Read("a.yaml", Encoding.UTF8.GetBytes(yaml)).Values));

    [Theory]
    [InlineData(512, true)]
    [InlineData(513, false)]
    [InlineData(2100, false)]
    public void A_value_with_many_leading_spaces_survives_YAML(int spaces, bool isBlock)
    {
        string deepName = string.Concat(Enumerable.Repeat("a/", 200)) + "b";
        NamedValue[] values = Keys([deepName, "c"], new string(' ', spaces) + "x\n" + new string('y', 2000));
        Assert.Equal(isBlock, TextOf(KeyFileFormat.Yaml, values).Contains('|'));
        Assert.Equal(Told(values), Told(KeyFiles.Read("", KeyFiles.Write(KeyFileFormat.Yaml, values)).Values));
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    [InlineData("\r")]
    public void A_block_is_refused_if_its_spaces_overflow_the_scanner(string lineEnd)
    {
        string second = new('y', 3000);
        for (int before = 0; before < 2048; before += 31)
        {
            KeyFile Read(int spaces) => YamlKeys.Read($"#{new string('c', before)}\na: |1-{lineEnd}{new string(' ', spaces)}x\n {second}\n", 1 << 20);
            Assert.Equal($"a -> {new string(' ', 1023)}x\\n{second}", Told(Read(1024).Values));
            Assert.Matches("^Line 2 .* spaces in quotes", Assert.Throws<InvalidDataException>(() => Read(1025)).Message);
        }
    }

    [Fact]
    public void Tags_count_with_their_prefix()
    {
        // Each tag has 1,000 characters.
        string yaml = $"%TAG ! !{new string('x', 998)}\n---\n[!a 1, !a 2]\n";
        Assert.True(YamlReader.TryRead(yaml, 2000, out _, out _));
        Assert.False(YamlReader.TryRead(yaml, 1999, out _, out TextProblem? problem));
        Assert.Equal(new TextProblem(3, "The text is too large when its tags are expanded."), problem);
        Assert.Null(YamlReader.Check(yaml));
    }

    [Theory]
    [InlineData(KeyFileFormat.Json)]
    [InlineData(KeyFileFormat.Yaml)]
    [InlineData(KeyFileFormat.Env)]
    public void Text_is_refused_only_beyond_its_limit(KeyFileFormat format)
    {
        NamedValue[] values = Keys(["a/b", "é"], string.Concat(Enumerable.Repeat("日本\n", 5000)));
        byte[] file = KeyFiles.Write(format, values);
        Assert.Equal(file, KeyFiles.Write(format, values, mostTextBytes: file.Length));
        InvalidDataException error = Assert.Throws<InvalidDataException>(() => KeyFiles.Write(format, values, mostTextBytes: file.Length - 1));
        Assert.Contains("zip format", error.Message, StringComparison.Ordinal);
        Assert.Equal(Told(values), Told(KeyFiles.Read("", KeyFiles.Write(KeyFileFormat.Zip, values, mostTextBytes: 0)).Values));
    }

    [Fact]
    public void Many_lines_in_a_deep_folder_are_in_memory_once_or_not_at_all()
    {
        NamedValue[] values = Keys([string.Concat(Enumerable.Repeat("a/", 31)) + "b"], string.Concat(Enumerable.Repeat("x\n", 100_000)));
        int length = 0;
        Assert.InRange(AllocatedBy(() => length = KeyFiles.Write(KeyFileFormat.Yaml, values).Length), 6_600_000, length + MiB);
        Assert.InRange(
            AllocatedBy(() => Assert.Throws<InvalidDataException>(() => KeyFiles.Write(KeyFileFormat.Yaml, values, mostTextBytes: length - 1))), 0, MiB);
    }

    [Theory]
    [InlineData(1, 100_000)]
    [InlineData(200, 495)]
    public void A_zip_of_deep_keys_takes_memory_in_proportion_to_their_length(int count, int depth)
    {
        NamedValue[] values = Keys(Enumerable.Range(0, count).Select(number => number + string.Concat(Enumerable.Repeat("/a", depth))));
        byte[] zip = [];
        Assert.InRange(AllocatedBy(() => zip = KeyFiles.Write(KeyFileFormat.Zip, values)), 0, 100L * count * depth * 2);
        Assert.Equal(Told(values), Told(KeyFiles.Read("", zip).Values));
    }

    [Theory]
    [InlineData("A|a.b|a/b/c", "_keys/0|a.b|a/b/c|_keys/names.json")]
    [InlineData("A/B|a/b/c|z", "_keys/0|a/b/c|z|_keys/names.json")]
    [InlineData("A|a", "A|_keys/0|_keys/names.json")]
    [InlineData("a|ab/c", "a|ab/c")]
    public void A_file_in_a_zip_never_has_the_path_of_a_folder_or_another_file(string names, string paths)
    {
        using ZipArchive zip = new(new MemoryStream(KeyFiles.Write(KeyFileFormat.Zip, Keys(names.Split('|')))));
        Assert.Equal(paths.Split('|'), zip.Entries.Select(entry => entry.FullName));
    }

    [Theory]
    [InlineData(1000, 1)]
    [InlineData(1001, 2)]
    public void A_long_key_is_a_numbered_file(int length, int files)
    {
        string name = string.Concat(Enumerable.Repeat("a/", 490)).PadRight(length, 'b');
        using ZipArchive zip = new(new MemoryStream(KeyFiles.Write(KeyFileFormat.Zip, Keys([name]))));
        Assert.Equal(files, zip.Entries.Count);
    }

    [Fact]
    public void Text_gets_the_memory_for_large_work_or_a_quarter_of_the_free_heap()
    {
        MemoryBudget budget = new(192 * MiB);
        FileConversions conversions = new(new Ledger(budget, TimeProvider.System));
        Assert.Equal(budget.WorkBytes, conversions.MostTextBytes);

        budget.Responses.Take(budget.Responses.LimitBytes + MiB);
        Assert.Equal(budget.WorkBytes - MiB, conversions.MostTextBytes);
        budget.Responses.Release(budget.Responses.UsedBytes);

        budget.DividePool(Ceilings.KeysOf(budget.HeapBytes));
        budget.Clients.Take(budget.Clients.LimitBytes);
        Assert.Equal(18 * MiB, conversions.MostTextBytes);

        budget.Responses.Take(budget.HeapBytes);
        Assert.Equal(0, conversions.MostTextBytes);
    }

    [Fact]
    public async Task A_download_counts_until_it_ends_even_with_an_error()
    {
        FileConversions conversions = new(new Ledger(new MemoryBudget(192 * MiB), TimeProvider.System));
        long before = conversions.MostTextBytes;
        (long given, long during) = (0, 0);
        await Assert.ThrowsAsync<IOException>(() => conversions.DownloadAsync(
            mostBytes =>
            {
                given = mostBytes;
                return new byte[1000];
            },
            _ =>
            {
                during = conversions.MostTextBytes;
                throw new IOException();
            },
            CallContext.None));
        Assert.Equal((before, before - 1000, before), (given, during, conversions.MostTextBytes));
    }

    private static long AllocatedBy(Action work)
    {
        long start = GC.GetAllocatedBytesForCurrentThread();
        work();
        return GC.GetAllocatedBytesForCurrentThread() - start;
    }

    private static NamedValue[] Keys(IEnumerable<string> names, string value = "1") =>
        [.. names.Order(StringComparer.Ordinal).Select(name => new NamedValue(Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value)))];

    private static string TextOf(KeyFileFormat format, NamedValue[] values) => Encoding.UTF8.GetString(KeyFiles.Write(format, values));

    private static string Told(IEnumerable<NamedValue> values) =>
        string.Join('\n', values.Select(value => $"{KeyText.Format(value.Name)} -> {KeyText.Whole(value.Value)}"));
}
