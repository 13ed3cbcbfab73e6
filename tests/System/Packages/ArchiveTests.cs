using System.Runtime.InteropServices;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Kubernetes;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Packages;

/// <summary>Builds archives and the Debian package with the scripts that <c>build/release</c> calls.</summary>
public sealed class ArchiveTests
{
    public ArchiveTests()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has archives of its own");
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the scripts of a release need GNU tar");
    }

    [Fact]
    public async Task The_archive_of_the_program_and_the_Debian_package_have_the_licenses()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/dpkg-deb"), "dpkg-deb is missing");
        using TestDirectory directory = new();

        // The licenses need no code that is compiled ahead of time, which takes minutes.
        await Checkout.DotNetAsync(
            "publish", Path.Combine(SolutionFolder.Path, "src", "Node"), "-c", Checkout.Configuration, "-o", directory["program"],
            "-r", RuntimeInformation.RuntimeIdentifier, "--self-contained", "-p:PublishLicenses=true", "-p:RunAnalyzers=false",
            "-p:PublishAot=false", "-p:PublishReadyToRun=false", "-p:PublishReadyToRunComposite=false");

        await RunAsync(directory, "mkdir unpacked; $build/archive program | tar -xz -C unpacked");
        LicenseFiles.AssertOfProgram(directory["unpacked/program"], hasRuntime: true);

        await RunAsync(directory, "DPKG_DEB_COMPRESSOR_TYPE=none $build/debian-package amd64 $PWD $PWD/program; dpkg-deb -x *.deb root");
        LicenseFiles.AssertOfProgram(directory["root/usr/share/doc/webetcd"], hasRuntime: true);
    }

    [Fact]
    public async Task The_archive_of_a_symbol_file_has_the_licenses()
    {
        using TestDirectory directory = new();
        await RunAsync(directory, "mkdir symbols unpacked; touch symbols/webetcd.dbg; $build/archive symbols | tar -xz -C unpacked");
        Assert.True(File.Exists(directory["unpacked/symbols/webetcd.dbg"]));
        LicenseFiles.AssertOwn(directory["unpacked/symbols"]);
    }

    [Fact]
    public async Task The_chart_has_the_licenses_and_Helm_reads_it()
    {
        using TestDirectory directory = new();
        await RunAsync(directory, "$build/chart 0.1.2 >chart.tgz; tar -xzf chart.tgz");
        LicenseFiles.AssertOwn(directory["webetcd"]);
        string chart = await Chart.RunAsync("helm", ["show", "chart", directory["chart.tgz"]]);
        Assert.Contains("version: 0.1.2", chart, StringComparison.Ordinal);
    }

    /// <summary>Runs commands in the directory, with the folder of the scripts in <c>$build</c>. Paths may contain spaces.</summary>
    private static async Task RunAsync(TestDirectory directory, string commands)
    {
        string script = $"set -euo pipefail; cd \"$0\"; build=$1; IFS=; {commands}";
        string[] arguments = ["-c", script, directory.Root, Path.Combine(SolutionFolder.Path, "build")];
        CommandRun run = await CommandRun.OfAsync("bash", arguments, deadline: Checkout.BuildDeadline);
        Assert.True(run.ExitCode == 0, $"{commands}:\n{run.Output}{run.Errors}");
    }
}
