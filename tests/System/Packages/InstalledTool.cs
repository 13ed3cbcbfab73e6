using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Packages;

/// <summary>WebEtcd packed and installed as a .NET tool, in a folder outside the checkout.</summary>
/// <param name="PackageVersion">The version in the name of the package.</param>
internal sealed record InstalledTool(string Path, string PackageVersion)
{
    private const string PackagePrefix = "webetcd.";

    /// <summary>Packs the sources of the tests and installs it, with no other source of packages.</summary>
    public static async Task<InstalledTool> InstallAsync(TestDirectory directory)
    {
        await Checkout.DotNetAsync(
            "pack", System.IO.Path.Combine(SolutionFolder.Path, "src", "Node"), "-c", Checkout.Configuration, "-o", directory["packages"]);
        string package = Assert.Single(Directory.GetFiles(directory["packages"], "*.nupkg"));
        string version = System.IO.Path.GetFileNameWithoutExtension(package)[PackagePrefix.Length..];

        string sources = directory["nuget.config"];
        await File.WriteAllTextAsync(sources, $"""<configuration><packageSources><clear /><add key="built" value="{directory["packages"]}" /></packageSources></configuration>""");
        await Checkout.DotNetAsync("tool", "install", "webetcd", "--version", version, "--tool-path", directory["tools"], "--configfile", sources);
        return new InstalledTool(System.IO.Path.Combine(directory["tools"], "webetcd"), version);
    }

    /// <summary>The tool as a program that runs in a folder.</summary>
    public ServerProgram In(string folder) => new("webetcd", "bash", ["-c", "cd \"$0\" && exec \"$@\"", folder, Path]);
}

/// <summary>The sources from which these tests were built.</summary>
internal static class Checkout
{
    public static readonly TimeSpan BuildDeadline = TimeSpan.FromMinutes(15);

    /// <summary>Packages are built as they are released, whatever the configuration of the tests.</summary>
    public const string Configuration = "Release";

    /// <summary>The folder to which their build has downloaded its packages.</summary>
    public static string DownloadedPackages { get; } = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    /// <summary>Runs <c>dotnet</c> with the time limit of a build, and fails the test if that fails.</summary>
    public static async Task DotNetAsync(params string[] arguments)
    {
        CommandRun run = await CommandRun.OfAsync("dotnet", arguments, deadline: BuildDeadline);
        Assert.True(run.ExitCode == 0, $"dotnet {string.Join(' ', arguments)}:\n{run.Output}{run.Errors}");
    }
}
