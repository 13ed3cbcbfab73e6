using System.Diagnostics;
using WebEtcd.Cli.Folders;

namespace WebEtcd.Cli.Tests.Folders;

/// <summary>Answers of git that do not mean what they seem to. The system tests have the ordinary checkouts.</summary>
public sealed class GitCheckoutTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("webetcd-checkout-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("filter=lfs -text", true)]
    [InlineData("filter=lfs text=auto", true)]
    [InlineData("filter=cipher -text", true)]
    [InlineData("filter=cipher text=auto", false)]
    public async Task The_line_ends_of_a_filter_are_no_conversion(string attributes, bool isAccepted)
    {
        // The names fill a pipe in both directions.
        await CreateAsync($$"""
            printf 'a\r\n' > d/für.csv && for i in $(seq 500); do printf 'a\r\n' > d/$i-{{new string('x', 200)}}.csv; done
            blob=$(echo stored | git hash-object -w --stdin)
            for name in d/*; do printf '100644 %s\t%s\n' $blob "$name"; done | git update-index --index-info
            git ls-files -z | git update-index -z --assume-unchanged --stdin
            echo '*.csv {{attributes}}' > .gitattributes
            """);

        if (isAccepted)
        {
            Assert.Equal(501, (await ReadAsync()).Files.Count);
        }
        else
        {
            await AssertRefusedAsync("git converts the line ends");
        }
    }

    [Theory]
    [InlineData("-text")]
    [InlineData("-text -filter")]
    [InlineData("-text filter=")]
    public async Task An_earlier_conversion_is_refused_beside_a_filtered_file(string attributes)
    {
        await CreateAsync($"""
            echo 1 > d/a && echo 1 > d/b && git add d && git update-index --assume-unchanged d/a d/b
            printf '1\r\n' > d/a && printf '1\r\n' > d/b && printf 'a {attributes}\nb filter=lfs -text\n' > .gitattributes
            """);

        await AssertRefusedAsync("/d/a: git converts the line ends");
    }

    [Fact]
    public async Task A_directory_that_git_cannot_open_is_refused()
    {
        // Permissions would not stop root, but the length of a path does.
        await CreateAsync($"""
            echo 1 > d/a && git add d && cd d
            for i in $(seq 25); do mkdir {new string('x', 200)} && cd -P {new string('x', 200)}; done
            """);
        try
        {
            await AssertRefusedAsync("could not open directory");
        }
        finally
        {
            await RunAsync("rm -r d");
        }
    }

    private Task CreateAsync(string script)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the scripts need bash and git");
        return RunAsync($"git init --quiet && git config core.autocrlf false && mkdir d\n{script}");
    }

    private async Task RunAsync(string script)
    {
        ProcessStartInfo start = new("bash", ["-ec", script]) { WorkingDirectory = _root };

        // A hook of git sets variables that select its own repository.
        foreach (string name in start.Environment.Keys.Where(name => name.StartsWith("GIT_", StringComparison.Ordinal)).ToArray())
        {
            start.Environment.Remove(name);
        }

        using Process shell = Process.Start(start)!;
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
    }

    private Task<SourceDirectory> ReadAsync() => SourceDirectory.ReadAsync(Path.Combine(_root, "d"), "f/", Environment.GetEnvironmentVariable, default);

    private async Task AssertRefusedAsync(string text) =>
        Assert.Contains(text, (await Assert.ThrowsAsync<CommandException>(ReadAsync)).Message, StringComparison.Ordinal);
}
