using System.Diagnostics;
using System.Runtime.InteropServices;
using WebEtcd.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Packages;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.DotNet.Packages;

/// <summary>The example of the package for Aspire, built outside the checkout. It starts a node, and then a program that gets the node's address.</summary>
public sealed class AspireExampleTests
{
    private const string Version = "17.0.0";
    private const string Console = """<PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable></PropertyGroup>""";

    /// <summary>Errors of a build that cannot download Aspire's programs, which no other test needs.</summary>
    private static readonly string[] Unreachable = ["MSB4236", "NU1101", "NU1102", "NU1301"];

    private static string Platform => RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "linux-arm64" : "linux-x64";

    [Fact]
    public async Task The_example_starts_a_node_and_passes_its_address_to_other_programs()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the command of this test is a shell script");
        using TestDirectory directory = new();
        await PrepareAsync(directory);
        CommandRun built = await CommandRun.OfAsync("dotnet", ["build", directory["App/App.csproj"], "-v:q"], deadline: Checkout.BuildDeadline);
        if (built.ExitCode != 0)
        {
            Assert.SkipWhen(Unreachable.Any(code => built.Output.Contains(code, StringComparison.Ordinal)), "Aspire is missing, and NuGet cannot be reached");
        }

        Assert.True(built.ExitCode == 0, built.Output + built.Errors);
        ProcessStartInfo start = new("dotnet", [directory["App/bin/Debug/net11.0/App.dll"]]) { WorkingDirectory = directory["App"], RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["PATH"] = directory["commands"] + Path.PathSeparator + start.Environment["PATH"];
        start.Environment["ASPNETCORE_URLS"] = "http://127.0.0.1:0";
        start.Environment["ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL"] = "http://127.0.0.1:0";
        start.Environment["ASPIRE_ALLOW_UNSECURED_TRANSPORT"] = "true";
        start.Environment["TOLD"] = directory["told"];
        using Process application = Process.Start(start)!;
        Task<(string, string)> output = application.ReadAllTextAsync();
        try
        {
            // Aspire builds the shop before it starts it.
            await Eventually.TrueAsync(
                "the shop was told where the node is", () => Task.FromResult(application.HasExited || File.Exists(directory["told"])), Checkout.BuildDeadline);
            Assert.False(application.HasExited, "the example has ended");
            await using EtcdClient etcd = new(await File.ReadAllTextAsync(directory["told"]));
            await etcd.PutAsync("a", "1");
            Assert.Equal("1", await etcd.GetTextAsync("a"));
            Assert.True(Directory.Exists(directory["App/obj/etcd.webetcd"]));
            string[] variables = await File.ReadAllLinesAsync(directory["variables"]);
            Assert.Contains("ETCD_ENABLE_DISTRIBUTED_TRACING=true", variables);
            Assert.Contains(variables, variable => variable.StartsWith("OTEL_EXPORTER_OTLP_ENDPOINT=http", StringComparison.Ordinal));
        }
        finally
        {
            // When it is stopped, it stops the processes that it has started.
            application.Signal(PosixSignal.SIGTERM);
            await application.WaitForExitAsync();
            TestContext.Current.TestOutputHelper?.WriteLine($"{await output}");
        }
    }

    private static async Task PrepareAsync(TestDirectory directory)
    {
        await Checkout.DotNetAsync(
            "pack", Path.Combine(SolutionFolder.Path, "src", "Client.Aspire"), "-c", Checkout.Configuration, "-o", directory["packages"], "-v:q");
        string package = Path.GetFileNameWithoutExtension(Assert.Single(Directory.GetFiles(directory["packages"], "*.nupkg")));
        LicenseFiles.AssertOwnInPackage(Path.Combine(directory["packages"], package + ".nupkg"));
        foreach (string folder in (string[])["App", "Shop", "commands"])
        {
            Directory.CreateDirectory(directory[folder]);
        }

        await File.WriteAllTextAsync(directory["nuget.config"], $"""
            <configuration>
              <config><add key="globalPackagesFolder" value="{directory["cache"]}" /></config>
              <packageSources><add key="built" value="{directory["packages"]}" /></packageSources>
            </configuration>
            """);
        await File.WriteAllTextAsync(directory["App/App.csproj"], $"""
            <Project Sdk="Microsoft.NET.Sdk">
              {Console}
              <ItemGroup>
                <PackageReference Include="Aspire.Hosting.AppHost" Version="{Version}" />
                <!-- These replace the Aspire CLI, which brings the same two programs. -->
                <PackageReference Include="Aspire.Hosting.Orchestration.{Platform}" Version="{Version}" />
                <PackageReference Include="Aspire.Dashboard.Sdk.{Platform}" Version="{Version}" />
              </ItemGroup>
              <ItemGroup><PackageReference Include="WebEtcd.Aspire.Hosting" Version="{package["WebEtcd.Aspire.Hosting.".Length..]}" /></ItemGroup>
            </Project>
            """);
        await File.WriteAllTextAsync(directory["App/Program.cs"], await PackagedExamples.ReadAsync("Client.Aspire"));
        await File.WriteAllTextAsync(directory["Shop/Shop.csproj"], $"""<Project Sdk="Microsoft.NET.Sdk.Web">{Console}</Project>""");
        await File.WriteAllTextAsync(directory["Shop/Program.cs"], """
            var builder = WebApplication.CreateBuilder(args);
            string told = Environment.GetEnvironmentVariable("TOLD")!;
            File.WriteAllText(told + ".new", builder.Configuration.GetConnectionString("etcd"));
            File.Move(told + ".new", told);
            builder.Build().Run();
            """);

        // The command that a user has installed.
        string command = directory["commands/webetcd"];
        string record = $"env | grep -e ^ETCD_ -e ^OTEL_ >'{directory["variables"]}'";
        await File.WriteAllTextAsync(command, $"#!/bin/sh\n{record}\nexec dotnet '{Path.Combine(AppContext.BaseDirectory, "webetcd.dll")}' \"$@\"\n");
        await CommandRun.OfAsync("chmod", ["+x", command]);
    }
}
