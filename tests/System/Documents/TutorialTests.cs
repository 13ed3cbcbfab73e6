using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Documents;

/// <summary>Follows docs/tutorial.md from its first node to the restored backup.</summary>
public sealed class TutorialTests
{
    private const string Page = "docs/tutorial.md";
    private const string Installation = "dotnet pack";
    private const string Status = "eventually answers 'status'";
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    [Fact]
    public async Task The_commands_of_the_tutorial_print_what_it_shows()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the documents are about WebEtcd");
        string walk = DocumentWalk.ScriptOf(SolutionFolder.Path, Page, Installation);

        // A busy machine causes elections at any moment. This one comes where the page shows who leads.
        Assert.Contains(Status, walk, StringComparison.Ordinal);
        walk = walk.Replace(Status, $"last_block=${{last_block//n3/n1}} despite_elections || exit 1\n{Status}", StringComparison.Ordinal);

        // Only a walk that has reached the last step finds the restored node.
        await IsolatedShell.RunAsync($"{CommandStep.ExportTimeLimits}{walk}\n[ -d restored.webetcd/member ]", Deadline);
    }

    /// <summary><see cref="InstallPageTests"/> runs those.</summary>
    [Fact]
    public void The_tutorial_installs_with_the_commands_of_the_page_on_installing() =>
        Assert.Equal(InstallationOf("docs/install.md"), InstallationOf(Page));

    private static string InstallationOf(string page) =>
        DocumentCommands.AllOf(SolutionFolder.Path, page).First(block => block.Text.StartsWith(Installation, StringComparison.Ordinal)).Text;
}
