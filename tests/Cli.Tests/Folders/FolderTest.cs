using System.Text.Json;
using Microsoft.AspNetCore.Http;
using WebEtcd.Cli.Folders;
using WebEtcd.Testing;

namespace WebEtcd.Cli.Tests.Folders;

/// <summary>Runs the commands for a directory with the files a and b, and for the folder f/ of a scripted member.</summary>
public abstract class FolderTest : IAsyncLifetime
{
    private protected const string UpdateA = "{'key':'f/a','action':'update','diff':['-0','+1']}";
    private protected const string CreateB = "{'key':'f/b','action':'create','diff':['+2']}";

    private protected static RequestDelegate Written { get; } =
        ScriptedMember.Json($"{{'revision':9,'keys':[{UpdateA},{CreateB}],'run':'import-9-1','firstRevision':10,'lastRevision':11}}");

    private protected string Root { get; } = Directory.CreateTempSubdirectory("webetcd-folder-").FullName;

    private protected ScriptedMember Member { get; private set; } = null!;

    private protected PrintedText Output { get; } = new();

    private protected PrintedText Errors { get; } = new();

    private protected CancellationTokenSource Stop { get; } = new();

    /// <summary>Changes the surroundings of the next command.</summary>
    private protected Func<Terminal, Terminal> Adjust { get; set; } = terminal => terminal;

    private protected JsonElement OutputJson => JsonElement.Parse(Assert.Single(Output.Lines));

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(Root, "a"), "1");
        await File.WriteAllTextAsync(Path.Combine(Root, "b"), "2");
        Member = (await ScriptedMember.StartAsync()).On("dryRun", Plan($"{UpdateA},{CreateB}")).On("import", Written).On("restore", Written);
    }

    public async ValueTask DisposeAsync()
    {
        await Stop.CancelAsync();
        await Member.DisposeAsync();
        Directory.Delete(Root, recursive: true);
        GC.SuppressFinalize(this);
    }

    private protected static RequestDelegate Plan(string keys, string more = "") => ScriptedMember.Json($"{{'revision':9,'keys':[{keys}]{more}}}");

    /// <param name="line">The command and its flags.</param>
    private protected Task<int> RunAsync(string line, params string[] more)
    {
        string[] words = line.Split(' ');
        FolderAction action = Enum.Parse<FolderAction>(words[0], ignoreCase: true);
        Terminal terminal = new(Output, Errors)
        {
            Limits = ScriptedMember.Patient,
            Variables = ConnectionVariablesTests.VariablesOf($"ENDPOINTS={Member.Url}"),
        };
        string[] operands = action == FolderAction.Rollback ? ["f"] : [Root, "f"];
        return FolderCommand.RunAsync(action, [.. operands, .. words[1..], .. more], Adjust(terminal), Stop.Token).Soon();
    }

    private protected void AssertError(string text) => Assert.Contains(text, Errors.ToString(), StringComparison.Ordinal);
}
