using WebEtcd.SystemTests.Packages;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Documents;

/// <summary>Installs the tool, updates it to a newer commit and removes it, with the unchanged commands of docs/install.md.</summary>
public sealed class InstallPageTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(20);

    [Fact]
    public async Task An_update_from_a_newer_commit_runs_the_newer_program()
    {
        // URL on the page stands for the address of a repository. After the installation, this one gets another commit.
        // The tool goes to a new home, but the packages that the build needs are not downloaded again.
        await IsolatedShell.RunAsync($"""
            export NUGET_PACKAGES='{Checkout.DownloadedPackages}'
            export DOTNET_CLI_HOME=$PWD/home
            export PATH=$DOTNET_CLI_HOME/.dotnet/tools:$PATH
            git clone --quiet "$CHECKOUT" origin || exit 1
            {Block("git clone").ToScript().Replace(" URL ", " \"$PWD/origin\" ", StringComparison.Ordinal)}
            old=$(webetcd --version | grep ^WebEtcd)
            GIT_COMMITTER_DATE='@'$(($(git -C origin log -1 --format=%ct) + 3600))' +0000' git -C origin -c user.name=tester -c user.email=tester@localhost commit --quiet --allow-empty --message newer || exit 1
            {Block("git -C").ToScript()}
            new=$(webetcd --version | grep ^WebEtcd)
            echo "$old was updated to $new"
            [ "$old" != "$new" ] && [ "$(printf '%s\n' "$old" "$new" | sort --version-sort)" = "$(printf '%s\n' "$old" "$new")" ] || exit 1
            dotnet tool uninstall --global webetcd || exit 1
            cd webetcd
            {Block("dotnet pack").ToScript()}
            [ "$(webetcd --version | grep ^WebEtcd)" = "$new" ] || exit 1
            """, Deadline, withNetwork: true);
    }

    private static DocumentCommands Block(string start) =>
        DocumentCommands.AllOf(SolutionFolder.Path, "docs/install.md").First(block => block.Text.StartsWith(start, StringComparison.Ordinal));
}
