using System.IO.Compression;
using System.Text;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Tests.Files;

/// <summary>Imports of files as people, editors and Windows save them.</summary>
public sealed class KeyFileReadingTests
{
    private const string Json = "{\n  \"city\": \"Zürich\",\n  \"web\": { \"port\": 80 }\n}\n";
    private const string Yaml = "city: Zürich\nweb:\n  port: 80\n";
    private const string Env = "city=Zürich\nweb/port=80\n";

    [Theory]
    [InlineData("a.json", Json)]
    [InlineData("a.yaml", Yaml)]
    [InlineData(".env", Env)]
    [InlineData("a.properties", "city = Zü\\\n  rich\nweb/port:80\n")]
    public void Encodings_and_line_ends_do_not_change_values(string name, string text)
    {
        const string Expected = "city=Zürich|web/port=80";
        foreach (string lines in new[] { text, text.Replace("\n", "\r\n", StringComparison.Ordinal), text.Replace('\n', '\r'), text.TrimEnd(), "\n\n" + text + "\n\n" })
        {
            foreach (Encoding encoding in new[] { new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode })
            {
                Assert.Equal(Expected, Told(KeyFiles.Read(name, [.. encoding.Preamble, .. encoding.GetBytes(lines)])));
            }
        }
    }

    [Theory]
    [InlineData("[true, True, TRUE, false, False, FALSE]", "[true,true,true,false,false,false]")]
    [InlineData("[{public: False, True: [TRUE]}]", """[{"public":false,"True":[true]}]""")]
    [InlineData("[!!bool 'False', !!bool yes, !!bool Off]", "[false,true,false]")]
    [InlineData("['False', !!str True, tRUE, NO, on]", """["False","True","tRUE","NO","on"]""")]
    public void Booleans_in_a_YAML_list_keep_their_meaning(string list, string json) =>
        Assert.Equal($"a={json}", Told(KeyFiles.Read("a.yaml", Encoding.UTF8.GetBytes($"a: {list}\n"))));

    [Fact]
    public void No_other_encoding_is_guessed()
    {
        byte[][] files =
        [
            Encoding.Latin1.GetBytes(Env),
            [.. Encoding.UTF8.Preamble, .. Encoding.Latin1.GetBytes(Env)],
            Encoding.Unicode.GetBytes("a=b"),
            Encoding.BigEndianUnicode.GetBytes("a=b"),
            Encoding.UTF32.GetBytes("\uFEFFa=b"),
            [.. Encoding.Unicode.GetBytes("\uFEFFa="), 0x00, 0xD8],
            "name=va\0lue"u8.ToArray(),
        ];
        Assert.All(files, file => Assert.Contains("save it as UTF-8", Refusal("a.env", file), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("export A=b", "A=b")]
    [InlineData("  A = b c  # why", "A=b c")]
    [InlineData("A=b#c", "A=b#c")]
    [InlineData("COLOUR=#fff", "COLOUR=#fff")]
    [InlineData("A= # nothing", "A=")]
    [InlineData("A=", "A=")]
    [InlineData("A='b \\n $c' # why", @"A=b \\n $c")]
    [InlineData("A=\"b\\tc \\\"d\\\"\"", @"A=b\tc ""d""")]
    [InlineData("A=\"b\nc\"\nD=e", @"A=b\nc|D=e")]
    [InlineData("A=it's\nB=x", "A=it's|B=x")]
    [InlineData("URL=http://h/?a=b&c=d", "URL=http://h/?a=b&c=d")]
    [InlineData("# why\n\nexport=1", "export=1")]
    [InlineData("\"a b\"=c", "a b=c")]
    [InlineData("\";a\"=c", ";a=c")]
    [InlineData("export = $'a'", "export=$'a'")]
    [InlineData("declare -x A=\"b \\$A\"\ndeclare=1", "A=b $A|declare=1")]
    [InlineData("A=1\nB='${A}'\nC=$HOME/$AB/$$A # $A", "A=1|B=${A}|C=$HOME/$AB/$$A")]
    public void Env_files_are_read_like_a_shell_reads_them(string text, string expected) => Assert.Equal(expected, Told(KeyFiles.Read(".env.local", Encoding.UTF8.GetBytes(text))));

    [Theory]
    [InlineData("a: {b: {c: 1, d: ~}}", "a/b/c=1|a/b/d=")]
    [InlineData("a: 010\nb: 1.50\nc: yes", "a=010|b=1.50|c=yes")]
    [InlineData("a: [1, x, {y: true}]", @"a=[1,""x"",{""y"":true}]")]
    [InlineData("a: |\n  one\n  two\nb: >-\n  one\n  two", @"a=one\ntwo\n|b=one two")]
    [InlineData("base: &b {x: 1, y: 2}\nweb:\n  <<: *b\n  y: 3", "base/x=1|base/y=2|web/x=1|web/y=3")]
    [InlineData("b: &b {x: 1, y: 2}\nl: [{y: 3, <<: *b}]", @"b/x=1|b/y=2|l=[{""x"":1,""y"":3}]")]
    [InlineData("b: &b {db: {x: 1, y: 2}}\nw: {<<: *b, db: {x: 3}}", "b/db/x=1|b/db/y=2|w/db/x=3")]
    [InlineData("b: &b {db: {x: 1}}\nw: {<<: *b, db: off}", "b/db/x=1|w/db=off")]
    [InlineData("a: &a {x: 1}\nb: &b {x: 2, y: 2}\nw: {<<: [*a, *b]}", "a/x=1|b/x=2|b/y=2|w/x=1|w/y=2")]
    [InlineData("a: &a {x: 1}\nb: &b {<<: *a, x: 2}\nw: {<<: *b}", "a/x=1|b/x=2|w/x=2")]
    [InlineData("w: {'<<': 1}", "w/<<=1")]
    [InlineData("a: !!binary /w==", @"a=\xff")]
    [InlineData("a: !!binary QR==\nb: '!!binary QR=='", "a=A|b=A")]
    [InlineData("motd: |\n  \n  a\n  \tb\n", @"motd=\na\n\tb\n")]
    [InlineData("a: [{\"\\x02\": \"\\x01\"}, !!binary /w==]", @"a=[{""\\u0002"":""\\u0001""},""!!binary /w==""]")]
    [InlineData("a: \"\\n\"\n':b': [1]\n':c': |\n\n  d", @":b=[1]|:c=\nd|a=\n")]
    [InlineData("---\na: 1\n---\nb: 2", "a=1|b=2")]
    [InlineData("/etc/app: x", "/etc/app=x")]
    public void Handwritten_yaml_is_read(string text, string expected) => Assert.Equal(expected, Told(KeyFiles.Read("a.yml", Encoding.UTF8.GetBytes(text))));

    [Theory]
    [InlineData("{\"a\": {\"b\": 1.50, \"c\": null}, /* why */ \"d\": [1, \"é\"],}", @"a/b=1.50|a/c=|d=[1,""é""]")]
    [InlineData("{\"a/b\": \"x\", \"t\": true}", "a/b=x|t=true")]
    public void Json_may_have_comments_and_trailing_commas(string text, string expected) => Assert.Equal(expected, Told(KeyFiles.Read("a.json", Encoding.UTF8.GetBytes(text))));

    [Theory]
    [InlineData("saved.txt", Json)]
    [InlineData("saved.txt", Yaml)]
    [InlineData("saved", Env)]
    [InlineData("", "declare -x city=\"Zürich\"\nweb/port=80")]
    [InlineData("", "// Settings\n" + Json)]
    [InlineData("", "/* Settings\n of the shop */ " + Json)]
    public void The_content_decides_about_the_format_when_the_name_does_not(string name, string text) =>
        Assert.Equal("city=Zürich|web/port=80", Told(KeyFiles.Read(name, Encoding.UTF8.GetBytes(text))));

    [Theory]
    [InlineData("a.json", "{\n\"a\": 1\n\"b\": 2}", "Line 3 is not valid JSON")]
    [InlineData("a.json", "[1]", "not an object")]
    [InlineData("a.yaml", "a: 1\nb: [1", "is not valid YAML")]
    [InlineData("a.yaml", "a: *b", "Line 1 is not valid YAML: *b is not defined")]
    [InlineData("a.yaml", "a: 1\nhosts: [a, b\nport: 1\n", "Line 2 is not valid YAML")]
    [InlineData("a.yaml", "a: 1\nhosts: {a: 1, b\nport: 1\n", "Line 2 is not valid YAML")]
    [InlineData("a.yaml", "a: 1\npassword: !secret\n", "Line 2 has a tag")]
    [InlineData("a.env", "A=1\nB=\"2\nC=3", "Line 2 has a quote that is not closed.")]
    [InlineData("", "a=1\nurl=jdbc\\:postgresql\n", "line 2 means one thing in .env and another in .properties")]
    [InlineData("", "city=Z\\u00FCrich", "another in .properties")]
    [InlineData("", "list=a,\\\n  b", "another in .properties")]
    [InlineData("", "app.title=Issue #5", "another in .properties")]
    [InlineData("", "env=prod: \"1\"\n", "line 1 means one thing in .env and another in .yaml")]
    [InlineData("a.env", "A=1\nnonsense\nB=2", "Line 2 is not in the form NAME=value.")]
    [InlineData("a.env", "A=1\ndeclare -x OLDPWD", "begin it with #")]
    [InlineData("a.env", "A=1\n;B=2", "Line 2 begins with a semicolon")]
    [InlineData("a.env", "A=1\nset B=2", "Line 2 has white space in its name")]
    [InlineData("a.env", "A=1\n\uFEFFB=2", "Line 2 has an invisible character")]
    [InlineData("a.env", "A\u0007=1", "Line 1 has an invisible character")]
    [InlineData("a.env", "export A=$'b\\nc'", "Write it in double quotes")]
    [InlineData("a.env", "declare -x A=$'b\\nc'", "Write it in double quotes")]
    [InlineData("a.env", "A=1\nB=\"x${A}\"", "Line 2 refers to A")]
    [InlineData("a.env", "B=x/$A/y\nA=1", "Line 1 refers to A")]
    [InlineData("a.env", "a.b=1\nB=\"\\\\${a.b:-2}\"", "put it in single quotes")]
    [InlineData("a.yaml", "a: 1\n\uFEFFb: 2", "Line 2 begins with a byte order mark")]
    [InlineData("a.properties", "a=1\n\uFEFFb=2", "Line 2 begins with a byte order mark")]
    [InlineData("a.yaml", ":queues:\n  - [mail, 2]\n:timeout: 25\n", "Line 3 cannot be read: After brackets")]
    [InlineData("a.yaml", "a:\n  :b: [1]\n  :c: 2\n", "in quotes")]
    [InlineData("a.yaml", ":a: 1\n:b: @c\n", "Line 2 is not valid YAML")]
    [InlineData("a.yaml", "a:\n    b: 1\n  c: 2\n", "Line 3 is not valid YAML")]
    [InlineData("a.env", "A=\"1\"2", "Line 1 has text after")]
    [InlineData("notes.txt", "Only words.", "no names and values")]
    [InlineData("a.zip", "PK\u0003\u0004 and no more", "")]
    public void Errors_in_files_name_the_line(string name, string text, string reason) =>
        Assert.Contains(reason, Refusal(name, Encoding.UTF8.GetBytes(text)), StringComparison.Ordinal);

    [Fact]
    public void Nested_aliases_cannot_expand_without_limit()
    {
        StringBuilder bomb = new("a0: &a0 {x: 1}\n");
        for (int i = 1; i < 40; i++)
        {
            bomb.Append(System.Globalization.CultureInfo.InvariantCulture, $"a{i}: &a{i} {{l: *a{i - 1}, r: *a{i - 1}}}\n");
        }

        Assert.Contains("aliases are expanded", Refusal("a.yaml", Encoding.UTF8.GetBytes(bomb.ToString())), StringComparison.Ordinal);
        Refusal("a.yaml", Encoding.UTF8.GetBytes(new string('[', 100_000)));
        Refusal("a.json", Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("{\"a\":", 100_000))));
    }

    [Fact]
    public void Files_that_desktops_add_to_a_zip_are_ignored()
    {
        using MemoryStream file = new();
        using (ZipArchive zip = new(file, ZipArchiveMode.Create, leaveOpen: true))
        {
            foreach ((string path, string value) in new[] { ("web/", ""), ("web\\port", "80"), ("city", "Zürich\r\n"), ("web/.DS_Store", "x"), ("__MACOSX/web/._port", "x") })
            {
                using Stream entry = zip.CreateEntry(path).Open();
                entry.Write(Encoding.UTF8.GetBytes(value));
            }
        }

        Assert.Equal(@"city=Zürich\r\n|web/port=80", Told(KeyFiles.Read("folder", file.ToArray())));
    }

    [Theory]
    [InlineData("a.json", """{"router": {"tls": {}, "port": 80}, "list": [{}], "top": {}}""")]
    [InlineData("a.yaml", "router:\n  tls: {}\n  port: 80\nlist: [{}]\ntop: {}\n")]
    public void Empty_objects_are_listed(string name, string text)
    {
        KeyFile file = KeyFiles.Read(name, Encoding.UTF8.GetBytes(text));
        Assert.Equal("list=[{}]|router/port=80", Told(file));
        Assert.Equal(["router/tls", "top"], file.EmptyObjects.Select(Encoding.UTF8.GetString));
    }

    [Fact]
    public void The_list_of_empty_objects_has_a_limit()
    {
        string text = $"{{{string.Concat(Enumerable.Repeat("\"a\":{},", KeyFile.MostKeys + 1))}\"b\":1}}";
        Assert.Contains("import it in parts", Refusal("a.json", Encoding.UTF8.GetBytes(text)), StringComparison.Ordinal);
    }

    [Fact]
    public void The_last_value_of_a_repeated_name_counts()
    {
        KeyFile file = KeyFiles.Read(".env", "A=1\nA=2\n"u8.ToArray());
        Assert.Equal(("A=2", 1), (Told(file), file.Repeated));
    }

    [Theory]
    [InlineData("w: {<<: 5}")]
    [InlineData("a: &a [1]\nw: {<<: *a}")]
    public void A_merge_of_anything_but_mappings_is_refused(string text) =>
        Assert.Contains("<< must merge names and values", Refusal("a.yaml", Encoding.UTF8.GetBytes(text)), StringComparison.Ordinal);

    [Fact]
    public void A_long_name_that_is_merged_again_and_again_is_refused()
    {
        string text = $"a: &a\n  ? {new string('n', 100_000)}\n  : 1\nw: {{<<: [{string.Join(", ", Enumerable.Repeat("*a", 1000))}]}}";
        Assert.Contains("aliases are expanded", Refusal("a.yaml", Encoding.UTF8.GetBytes(text)), StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("a.json", 2_200_000)]
    [InlineData("a.yaml", 600_000)]
    public void A_list_of_countless_short_items_is_refused_before_it_fills_the_memory(string name, int items)
    {
        string text = $"{{\"a\": [{string.Join(',', Enumerable.Repeat('0', items))}]}}";
        Assert.Contains("too many names and list items", Refusal(name, Encoding.UTF8.GetBytes(text)), StringComparison.Ordinal);
    }

    /// <summary>The texts are those that version 0.26.12290459 exports.</summary>
    [Theory]
    [InlineData("CERT=\"a\\nb\\r\\n\\t\"\nPASS=\"pa\\$\\$w'rd\"\n", @"CERT=a\nb\r\n\t|PASS=pa$$w'rd")]
    [InlineData("# etcd folder: /app/\nMSG='a: b'\n", "/app/MSG=a: b")]
    [InlineData("a:b='x: y'\n", "a:b=x: y")]
    [InlineData("A=b:\n", "A=b:")]
    [InlineData("A=\n", "A=")]
    [InlineData("a: \"\"\n", "a=")]
    [InlineData("RULE: |-\n  \tmake all\n  make test\n", @"RULE=\tmake all\nmake test")]
    [InlineData("env=prod:\n  port: \"1\"\n", "env=prod/port=1")]
    [InlineData("{}\n", "")]
    public void Exports_of_earlier_versions_are_read_without_a_name(string text, string expected) =>
        Assert.Equal(expected, Told(KeyFiles.Read("", Encoding.UTF8.GetBytes(text))));

    [Fact]
    public void The_limit_of_the_caller_holds_for_what_a_small_file_unpacks_to()
    {
        byte[] zip = KeyFiles.Write(KeyFileFormat.Zip, [new NamedValue("a"u8.ToArray(), new byte[2 << 20])]);
        Assert.Single(KeyFiles.Read("a.zip", zip, mostBytes: 3 << 20).Values);
        Assert.Equal("a is too large.", Assert.Throws<InvalidDataException>(() => KeyFiles.Read("a.zip", zip, mostBytes: 1 << 20)).Message);
    }

    private static string Refusal(string name, byte[] content) => Assert.Throws<InvalidDataException>(() => KeyFiles.Read(name, content)).Message;

    [Theory]
    [InlineData("""{"header":{"cluster_id":1,"revision":5},"kvs":[{"key":"L2FwcC9h","create_revision":2,"value":"MQ=="},{"key":"L2FwcC9i"}],"count":2}""", "/app/a=1|/app/b=")]
    [InlineData("""{"header":{"cluster_id":"1"},"kvs":[{"key":"L2FwcC9h","value":"MQ==","version":"1"}],"count":"1"}""", "/app/a=1")]
    [InlineData("""{"header":{"cluster_id":"eu"},"title":"a"}""", "header/cluster_id=eu|title=a")]
    [InlineData("""{"code":"a","detail":"b","status":"404","title":"c"}""", "code=a|detail=b|status=404|title=c")]
    [InlineData("""{"header":{"title":"a"},"kvs":[]}""", "header/title=a|kvs=[]")]
    [InlineData("""{"kvs":"none"}""", "kvs=none")]
    public void The_json_output_of_etcdctl_can_be_imported(string text, string expected) =>
        Assert.Equal(expected, Told(KeyFiles.Read("a.json", Encoding.UTF8.GetBytes(text))));

    private static string Told(KeyFile file) => string.Join('|', file.Values.Select(value => $"{KeyText.Format(value.Name)}={KeyText.Format(value.Value)}"));
}
