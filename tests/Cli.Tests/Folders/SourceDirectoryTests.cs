using System.Text;
using WebEtcd.Cli.Folders;
using WebEtcd.Logic.Files;

namespace WebEtcd.Cli.Tests.Folders;

/// <summary>Directories outside a git checkout. The system tests have those inside one.</summary>
public sealed class SourceDirectoryTests : IDisposable
{
    private const string Pointer = "version https://git-lfs.github.com/spec/v1\noid sha256:4d7a\nsize 12\n";

    private readonly string _root = Directory.CreateTempSubdirectory("webetcd-source-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("a=1\r\n|.env=|sub/deep/b=\0", ".env=|a=1\r\n|sub/deep/b=\0")]
    [InlineData("a=1|sub/.git=x|in/.git/HEAD=x|.DS_Store=x|sub/desktop.ini=x|__MACOSX/a=x", "a=1")]
    [InlineData("_keys/0=1|sub/_keys/names.json=2|sub/_root/x=3|_rooted=4", "_keys/0=1|_rooted=4|sub/_keys/names.json=2|sub/_root/x=3")]
    [InlineData("_keys/names.json=[\"a:b\"]|_keys/0=1|c=2", "a:b=1|c=2")]
    [InlineData("_root/x=1|c=2", "/x=1|c=2")]
    [InlineData("a=version https://git-lfs.github.com/spec/v1 is a URL", "a=version https://git-lfs.github.com/spec/v1 is a URL")]
    [InlineData("a=# " + Pointer, "a=# " + Pointer)]
    public async Task Each_file_is_one_key(string files, string keys)
    {
        Create(files);

        Assert.Equal(keys, await KeysAsync());
    }

    [Fact]
    public async Task Names_that_a_zip_would_change_stay_exact()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no file names with a backslash");
        Create(@"mnt-my\x2ddata.mount=1|end.=2");

        Assert.Equal(@"end.=2|mnt-my\x2ddata.mount=1", await KeysAsync());
    }

    [Theory]
    [InlineData(".DS_Store=x", "has no files that count")]
    [InlineData("_keys/names.json=[]", "has no files that count")]
    [InlineData("a=\0GITCRYPT\0x|b=\0GITCRYPT\0y|c=" + Pointer, "/c: A file is still a pointer of Git LFS.")]
    [InlineData("a=\0GITCRYPT\0x|c=" + Pointer, "/a: A file is still encrypted by git-crypt.")]
    [InlineData("_keys/names.json={", "_keys/names.json is not a JSON list of names.")]
    [InlineData("_keys/names.json=[]|_keys/0=1", "_keys/0 has no name")]
    [InlineData("_keys/names.json=[\"a\"]|_keys/0=1|a=2", "Two files of the export stand for one key.")]
    public async Task A_directory_is_refused_by_name(string files, string text)
    {
        Create(files);

        await AssertRefusedAsync(text);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("sub")]
    [InlineData("missing")]
    public async Task A_link_is_refused(string target)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows lets only administrators create links");
        Create("a=1|sub/b=2");
        File.CreateSymbolicLink(Path.Combine(_root, "link"), target);

        await AssertRefusedAsync("/link: A symbolic link");
    }

    [Fact]
    public async Task A_missing_directory_is_refused()
    {
        CommandException error = await Assert.ThrowsAsync<CommandException>(() => SourceDirectory.ReadAsync(Path.Combine(_root, "x"), "f/", null, default));

        Assert.StartsWith("There is no directory", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_checkout_is_refused_without_git()
    {
        Create(".git/HEAD=x|a=1");

        await AssertRefusedAsync("git cannot be asked which files it ignores: it is not on the PATH.");
    }

    [Fact]
    public async Task A_long_text_that_begins_like_a_pointer_is_a_value()
    {
        Create("a=" + Pointer.PadRight(1024));

        Assert.StartsWith("a=version", await KeysAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_limits_are_those_of_an_import()
    {
        Create(string.Join('|', Enumerable.Range(0, KeyFile.MostKeys).Select(number => $"{number}=1")));
        Assert.Equal(KeyFile.MostKeys, (await ReadAsync()).Files.Count);

        Create("one-more=1");
        await AssertRefusedAsync("000 files or");

        Directory.Delete(_root, recursive: true);
        Create("a=1");
        await File.WriteAllBytesAsync(Path.Combine(_root, "b"), new byte[KeyFile.LargestBytes - 1]);
        Assert.Equal(2, (await ReadAsync()).Files.Count);

        Create("a=12");
        await AssertRefusedAsync("or 32 MiB");
    }

    [Fact]
    public void A_message_names_only_the_first_files() =>
        Assert.EndsWith("18, 19 and 2 more", FileProblems.NamesOf([.. Enumerable.Range(0, 22).Select(number => $"{number}")]), StringComparison.Ordinal);

    /// <param name="files">Pairs of PATH=CONTENT, separated by bars.</param>
    private void Create(string files)
    {
        foreach (string[] file in files.Split('|').Select(pair => pair.Split('=', 2)))
        {
            string path = Path.Combine(_root, file[0]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, file[1]);
        }
    }

    private Task<SourceDirectory> ReadAsync() => SourceDirectory.ReadAsync(_root, "f/", null, default);

    /// <summary>Reads the request's body as the member does.</summary>
    private async Task<string> KeysAsync() => string.Join(
        '|', KeyFiles.Read("", (await ReadAsync()).Zip).Values.Select(key => $"{Encoding.UTF8.GetString(key.Name)}={Encoding.UTF8.GetString(key.Value)}"));

    private async Task AssertRefusedAsync(string text) =>
        Assert.Contains(text, (await Assert.ThrowsAsync<CommandException>(ReadAsync)).Message, StringComparison.Ordinal);
}
