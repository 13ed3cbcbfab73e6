using System.Diagnostics;
using System.Text.RegularExpressions;
using System.Threading.Channels;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Packages;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.DotNet.Packages;

/// <summary>The example of each package's README, built like that of a user: as its own project, outside the checkout, with only the packages of WebEtcd.</summary>
public sealed partial class PackagedExamples : IAsyncLifetime
{
    private const string Endpoint = "http://localhost:2379";

    private static readonly (string Package, string Folder, string Sdk)[] All =
    [
        ("WebEtcd.Client", "Client", "Microsoft.NET.Sdk"),
        ("WebEtcd.DistributedLock", "Client.Locks", "Microsoft.NET.Sdk"),
        ("WebEtcd.Extensions.Configuration", "Client.Configuration", "Microsoft.NET.Sdk.Web"),
        ("WebEtcd.Extensions.Hosting", "Client.Hosting", "Microsoft.NET.Sdk.Web"),
    ];

    private readonly TestDirectory _directory = new();

    public async ValueTask InitializeAsync()
    {
        string sources = Path.Combine(SolutionFolder.Path, "src");
        string projects = string.Join(';', All.Select(one => Path.Combine(sources, one.Folder, one.Folder + ".csproj")));
        await File.WriteAllTextAsync(_directory["pack.proj"], $"""
            <Project DefaultTargets="Pack">
              <Target Name="Pack">
                <MSBuild Projects="{projects}" Targets="Pack" Properties="Configuration={Checkout.Configuration};PackageOutputPath={_directory["packages"]}" />
              </Target>
            </Project>
            """);
        await Checkout.DotNetAsync("msbuild", _directory["pack.proj"], "-v:q");
        Assert.All(Directory.GetFiles(_directory["packages"], "*.nupkg"), LicenseFiles.AssertOwnInPackage);

        // The packages that they need are in the folder to which the build of the sources has downloaded them.
        string cache = Checkout.DownloadedPackages;
        await File.WriteAllTextAsync(_directory["nuget.config"], $"""
            <configuration>
              <config><add key="globalPackagesFolder" value="{_directory["cache"]}" /></config>
              <packageSources><clear /><add key="built" value="{_directory["packages"]}" /><add key="fetched" value="{cache}" /></packageSources>
            </configuration>
            """);
        foreach ((string package, string folder, string sdk) in All)
        {
            Directory.CreateDirectory(_directory[package]);
            string version = Path.GetFileName(Directory.GetFiles(_directory["packages"], package + ".*.nupkg").Single())[(package.Length + 1)..^".nupkg".Length];
            await File.WriteAllTextAsync(Path.Combine(_directory[package], "Example.csproj"), $"""
                <Project Sdk="{sdk}">
                  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable><TreatWarningsAsErrors>true</TreatWarningsAsErrors></PropertyGroup>
                  <ItemGroup><PackageReference Include="{package}" Version="{version}" /></ItemGroup>
                </Project>
                """);
            // The example uses the default port of a server, a test uses a free one.
            string example = await ReadAsync(folder);
            Assert.Contains(Endpoint, example, StringComparison.Ordinal);
            await File.WriteAllTextAsync(Path.Combine(_directory[package], "Program.cs"), example.Replace($"\"{Endpoint}\"", "Environment.GetEnvironmentVariable(\"TESTED\")!"));
        }

        await File.WriteAllTextAsync(_directory["examples.proj"], $"""
            <Project DefaultTargets="Build">
              <ItemGroup><Example Include="{string.Join(';', All.Select(one => _directory[one.Package] + "/Example.csproj"))}" /></ItemGroup>
              <Target Name="Build">
                <MSBuild Projects="@(Example)" Targets="Restore" Properties="Restoring=true" />
                <MSBuild Projects="@(Example)" Targets="Build" />
              </Target>
            </Project>
            """);
        await Checkout.DotNetAsync("msbuild", _directory["examples.proj"], "-v:q");
    }

    public ValueTask DisposeAsync()
    {
        _directory.Dispose();
        return ValueTask.CompletedTask;
    }

    internal ExampleProcess Start(string package, string endpoints, params (string Name, string Value)[] variables)
    {
        ProcessStartInfo start = new("dotnet", [Path.Combine(_directory[package], "bin", "Debug", "net11.0", "Example.dll")]) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach ((string name, string value) in variables.Append(("TESTED", endpoints)))
        {
            start.Environment[name] = value;
        }

        return new ExampleProcess(start);
    }

    internal static async Task<string> ReadAsync(string folder) =>
        Example().Match(await File.ReadAllTextAsync(Path.Combine(SolutionFolder.Path, "src", folder, "README.md"))).Groups[1].Value;

    [GeneratedRegex("```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();
}

/// <summary>A running example and its output. <see cref="DisposeAsync"/> kills it.</summary>
internal sealed class ExampleProcess : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();

    public ExampleProcess(ProcessStartInfo start)
    {
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => _ = line.Data is null ? _lines.Writer.TryComplete() : _lines.Writer.TryWrite(line.Data);
        _process.BeginOutputReadLine();
        Errors = _process.StandardError.ReadToEndAsync();
    }

    public bool IsRunning => !_process.HasExited;

    /// <summary>The output on standard error, after the process has ended.</summary>
    public Task<string> Errors { get; }

    /// <summary>The next line of the output; fails the test if no line comes in time.</summary>
    public async Task<string> ReadLineAsync()
    {
        using CancellationTokenSource patience = new(Eventually.Deadline);
        try
        {
            return await _lines.Reader.ReadAsync(patience.Token);
        }
        catch (ChannelClosedException)
        {
            throw new InvalidOperationException($"the example has ended: {await Errors}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (IsRunning)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
    }
}
