using System.Runtime.InteropServices;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Packages;

/// <summary>WebEtcd as a single file for this machine, published outside the checkout.</summary>
internal static class SingleFile
{
    /// <summary>Errors of NuGet if the runtime cannot be downloaded.</summary>
    private static readonly string[] Unreachable = ["NU1101", "NU1102", "NU1301"];

    /// <summary>Publishes the file and returns its path; skips the test if the runtime cannot be downloaded. A file that was already published for the tests is copied.</summary>
    public static async Task<string> PublishAsync(TestDirectory directory)
    {
        if (ServerProgram.PublishedFile is { } published)
        {
            string copy = Path.Combine(Directory.CreateDirectory(directory["file"]).FullName, Path.GetFileName(published));
            File.Copy(published, copy);
            return copy;
        }

        string[] arguments =
        [
            "publish", Path.Combine(SolutionFolder.Path, "src", "Node"), "-c", Checkout.Configuration, "-r", RuntimeInformation.RuntimeIdentifier, "--self-contained",
            "-o", directory["file"],
        ];
        CommandRun run = await CommandRun.OfAsync("dotnet", arguments, deadline: Checkout.BuildDeadline);
        if (run.ExitCode != 0)
        {
            Assert.SkipWhen(Unreachable.Any(code => run.Output.Contains(code, StringComparison.Ordinal)), "the packages of the .NET runtime are missing, and NuGet cannot be reached");
        }
        Assert.True(run.ExitCode == 0, $"dotnet {string.Join(' ', arguments)}:\n{run.Output}{run.Errors}");
        return Assert.Single(Directory.GetFileSystemEntries(directory["file"]));
    }
}
