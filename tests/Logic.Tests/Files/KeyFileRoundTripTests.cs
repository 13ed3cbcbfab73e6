using System.IO.Compression;
using System.Text;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Tests.Files;

/// <summary>Exported files restore exactly the same bytes, also for unusual names and values.</summary>
public sealed class KeyFileRoundTripTests
{
    private const int Seeds = 300;

    private static readonly string[] Pieces =
    [
        "a", "b", "config", "x y", " ", "/", "/", "//", ".", "..", "#", " #", ": ", ":", "=", "'", "\"", "`", "$HOME", "\\", "\\n", "\n", "\n\n", "\r\n", "\r", "\t", "- ", "!!binary ", "!!binary /w==",
        "null", "~", "true", "010", "1e3", "<<", "---", "...", "{", "}", "[", "&a", "*a", "%", "@", "é", "日本", "😀", "\u0085", "\u2028", "\uFEFF", "\uFFFD", "\u200B", "export ", "names.json", "_keys/", "_root/", "CON", "A", "0",
    ];

    [Theory]
    [InlineData(KeyFileFormat.Json)]
    [InlineData(KeyFileFormat.Yaml)]
    [InlineData(KeyFileFormat.Env)]
    [InlineData(KeyFileFormat.Zip)]
    public void Every_format_restores_the_exported_bytes(KeyFileFormat format)
    {
        for (int seed = 1; seed <= Seeds; seed++)
        {
            NamedValue[] values = Some(new Random(seed));
            byte[] file = KeyFiles.Write(format, values);
            KeyFile read = KeyFiles.Read(KeyFiles.NameOf(format, "/config/"u8), file);
            Assert.Equal($"seed {seed}\n{Told(values)}", $"seed {seed}\n{Told(read.Values)}");
            Assert.Equal(0, read.Repeated);

            // The REST API gets a file without its name.
            Assert.Equal($"seed {seed}\n{Told(values)}", $"seed {seed}\n{Told(KeyFiles.Read("", file).Values)}");
        }
    }

    [Theory]
    [InlineData(KeyFileFormat.Json)]
    [InlineData(KeyFileFormat.Yaml)]
    [InlineData(KeyFileFormat.Env)]
    [InlineData(KeyFileFormat.Zip)]
    public void Relative_names_arrive_unchanged_behind_any_folder(KeyFileFormat format)
    {
        NamedValue[][] lookalikes = [[Of("app/port", "1")], [Of("/b", "1")], [Of("/b", "1"), Of("c", "2")], [Of("env=prod", "1")]];
        byte[] folder = "app/"u8.ToArray();
        foreach (NamedValue[] values in lookalikes.Concat(Enumerable.Range(1, Seeds).Select(seed => Some(new Random(seed)))))
        {
            KeyFile read = KeyFiles.Read("", KeyFiles.Write(format, values, isRelative: true));
            var change = FolderChange.Of(read, folder);
            Assert.Equal(
                Told(values.Select(value => value with { Name = [.. folder, .. value.Name] })),
                Told(read.Values.Select(value => value with { Name = change.KeyOf(value.Name) })));
        }
    }

    [Theory]
    [InlineData("app/a|app/b", "app/", "app/a|app/b")]
    [InlineData("app/a|b", "app/", "app/app/a|app/b")]
    [InlineData("/a/x|/y", "/b/", "/b/a/x|/b/y")]
    [InlineData("/b|c", "x/", "x//b|x/c")]
    [InlineData("/a|b", "", "/a|b")]
    public void Names_without_a_mark_get_the_folder_once(string names, string folder, string expected)
    {
        KeyFile file = KeyFiles.Read("", KeyFiles.Write(KeyFileFormat.Json, [.. names.Split('|').Select(name => Of(name, "1"))]));
        var change = FolderChange.Of(file, Encoding.UTF8.GetBytes(folder));
        Assert.Equal(expected.Split('|'), file.Values.Select(value => KeyText.Format(change.KeyOf(value.Name))));
    }

    [Fact]
    public void An_env_file_names_the_folder_in_a_comment_and_restores_it()
    {
        for (int seed = 1; seed <= Seeds; seed++)
        {
            Random random = new(seed);
            byte[] folder = [.. Bytes(random), (byte)'/'];
            NamedValue[] values = [.. Some(random).Select(value => value with { Name = [.. folder, .. value.Name] })];
            KeyFile read = KeyFiles.Read(".env", KeyFiles.Write(KeyFileFormat.Env, values, folder));
            Assert.Equal($"seed {seed}\n{Told(values)}", $"seed {seed}\n{Told(read.Values)}");
        }

        Assert.Equal("# etcd folder: /app/\nPORT=80\n", Encoding.UTF8.GetString(KeyFiles.Write(KeyFileFormat.Env, [Of("/app/PORT", "80")], "/app/"u8.ToArray())));
    }

    [Fact]
    public void Folders_are_nested_objects_and_keep_a_leading_slash()
    {
        NamedValue[] values = [Of("/app", "1"), Of("/app/x", "2"), Of("/config/web/port", "80"), Of("top", "é")];
        Assert.Equal(
            """
            {
              "/app": "1",
              "/app/x": "2",
              "/config": {
                "web": {
                  "port": "80"
                }
              },
              "top": "é"
            }

            """.ReplaceLineEndings("\n"),
            Encoding.UTF8.GetString(KeyFiles.Write(KeyFileFormat.Json, values)));
    }

    [Fact]
    public void A_zip_has_portable_file_names()
    {
        NamedValue[] values = [Of("/config/web/port", "80"), Of("a", "1"), Of("a/b", "2"), Of("bad:name", "3"), Of("plain", "4")];
        using ZipArchive zip = new(new MemoryStream(KeyFiles.Write(KeyFileFormat.Zip, values)));
        Assert.Equal(["_root/config/web/port", "_keys/0", "a/b", "_keys/1", "plain", "_keys/names.json"], zip.Entries.Select(entry => entry.FullName));
    }

    private static NamedValue Of(string name, string value) => new(Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value));

    private static NamedValue[] Some(Random random) =>
    [
        .. Enumerable.Range(0, random.Next(1, 12))
            .Select(_ => new NamedValue(Bytes(random), Bytes(random)))
            .DistinctBy(value => Convert.ToHexString(value.Name))
            .OrderBy(value => Convert.ToHexString(value.Name), StringComparer.Ordinal),
    ];

    private static byte[] Bytes(Random random)
    {
        StringBuilder text = new();
        for (int i = random.Next(6); i > 0; i--)
        {
            text.Append(Pieces[random.Next(Pieces.Length)]);
        }

        // Some are not valid UTF-8.
        return random.Next(10) == 0 ? [.. Encoding.UTF8.GetBytes(text.ToString()), (byte)random.Next(256), 0xFF] : Encoding.UTF8.GetBytes(text.ToString());
    }

    private static string Told(IEnumerable<NamedValue> values) => string.Join('\n', values.Select(value => $"{KeyText.Format(value.Name)} -> {KeyText.Format(value.Value)}"));
}
