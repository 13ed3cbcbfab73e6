using System.IO.Compression;
using System.Text;
using WebEtcd.Logic.Files;

namespace WebEtcd.Logic.Tests.Files;

/// <summary>Zips as other programs pack them.</summary>
public sealed class RepackedZipTests
{
    private static readonly string[] Names = ["/shop/db", "/shop/db/host", "/shop/nodes/10.0.0.1:80", "/shop/port"];

    [Theory]
    [InlineData("", '\\')]
    [InlineData("./", '/')]
    [InlineData("edited/", '/')]
    [InlineData("./home/edited/", '\\')]
    public void An_export_that_is_packed_again_keeps_its_names(string top, char separator)
    {
        using ZipArchive export = new(new MemoryStream(Export(KeyFileFormat.Zip, Names)));
        IEnumerable<(string, string)> files = export.Entries.Select(entry => (top + entry.FullName, new StreamReader(entry.Open()).ReadToEnd()))
            .Concat([(top + ".DS_Store", ""), ("__MACOSX/._edited", ""), ("./", "")]);

        Assert.Equal(Names, NamesIn(Pack([.. files.Select(file => (file.Item1.Replace('/', separator), file.Item2))])));
    }

    [Fact]
    public void Another_top_folder_is_a_part_of_the_names() =>
        Assert.Equal(["_keys/a", "app/_keys/0", "app/_root/a"], NamesIn(Pack(("app/_root/a", ""), ("app/_keys/0", ""), ("_keys/a", ""))));

    [Fact]
    public void The_list_at_the_top_counts() =>
        Assert.Equal(["a/_keys/names.json", "b"], NamesIn(Pack(("a/_keys/names.json", "[]"), ("_keys/names.json", "[\"b\"]"), ("_keys/0", ""))));

    [Theory]
    [InlineData("_keys/0", "a", "_keys/0 has no name")]
    [InlineData("_keys/1", "_keys/names.json", "_keys/1 has no name")]
    [InlineData("_keys/99999999999", "_keys/names.json", "_keys/99999999999 has no name")]
    [InlineData("README", "export/_keys/names.json", "README lies outside it")]
    [InlineData("db.link", "a", "db.link is a symbolic link")]
    public void A_file_that_would_give_a_wrong_key_is_refused_by_name(string path, string other, string refusal) => Assert.Contains(
        refusal, Assert.Throws<InvalidDataException>(() => NamesIn(Pack((path, "../db"), (other, "[\"a\"]")))).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("a/_keys/names.json")]
    [InlineData("_keys/0")]
    [InlineData("./a")]
    [InlineData("a/./b")]
    [InlineData("\uFEFFa")]
    [InlineData("a/\uFEFFb")]
    [InlineData(";a")]
    [InlineData("set a")]
    [InlineData("declare -x a")]
    [InlineData("declare -x a=b")]
    [InlineData(":a")]
    public void A_key_that_looks_like_a_mistake_survives_each_export(string name)
    {
        foreach (KeyFileFormat format in Enum.GetValues<KeyFileFormat>())
        {
            Assert.Equal([name], NamesIn(Export(format, name)));
        }
    }

    [Theory]
    [InlineData("${A}")]
    [InlineData("it's $A")]
    public void An_exported_reference_stays_text(string value)
    {
        byte[] export = KeyFiles.Write(KeyFileFormat.Env, [new NamedValue("A"u8.ToArray(), Encoding.UTF8.GetBytes(value))]);
        Assert.Equal(value, Encoding.UTF8.GetString(Assert.Single(KeyFiles.Read("", export).Values).Value));
    }

    private static byte[] Export(KeyFileFormat format, params string[] names) =>
        KeyFiles.Write(format, [.. names.Select(name => new NamedValue(Encoding.UTF8.GetBytes(name), "=1"u8.ToArray()))]);

    private static string[] NamesIn(byte[] file) => [.. KeyFiles.Read("", file).Values.Select(value => Encoding.UTF8.GetString(value.Name))];

    /// <summary>A name that ends with .link becomes a symbolic link.</summary>
    private static byte[] Pack(params (string Path, string Content)[] files)
    {
        using MemoryStream packed = new();
        using (ZipArchive zip = new(packed, ZipArchiveMode.Create))
        {
            foreach ((string path, string content) in files)
            {
                ZipArchiveEntry entry = zip.CreateEntry(path);
                entry.ExternalAttributes = Convert.ToInt32(path.EndsWith(".link", StringComparison.Ordinal) ? "120777" : "100644", 8) << 16;
                using Stream stream = entry.Open();
                stream.Write(Encoding.UTF8.GetBytes(content));
            }
        }

        return packed.ToArray();
    }
}
