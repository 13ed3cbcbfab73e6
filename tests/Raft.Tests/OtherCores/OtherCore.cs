using System.Diagnostics;
using System.Formats.Tar;
using System.Reflection;
using System.Runtime.Loader;
using WebEtcd.Testing;

namespace WebEtcd.Raft.Tests.OtherCores;

/// <summary>Replaces a text that occurs exactly once in a file of src/Raft.</summary>
internal sealed record SourceEdit(string File, string Before, string After);

/// <summary>
/// Another build of src/Raft, with a second copy of these tests that is bound to it.
/// So the same test code runs on both cores, and the product needs no interface and no switch for that.
/// </summary>
internal sealed class OtherCore : AssemblyLoadContext
{
    private const string Sources = "src/Raft";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    private static readonly string Project = $"""
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <TargetFramework>net{Environment.Version.ToString(2)}</TargetFramework>
            <AssemblyName>WebEtcd.Raft</AssemblyName>
            <ImplicitUsings>enable</ImplicitUsings>
            <Nullable>annotations</Nullable>
            <Optimize>true</Optimize>
            <RunAnalyzers>false</RunAnalyzers>
            <TreatWarningsAsErrors>false</TreatWarningsAsErrors>
          </PropertyGroup>
          <ItemGroup>
            <InternalsVisibleTo Include="WebEtcd.Raft.Tests" />
          </ItemGroup>
        </Project>
        """;

    private readonly Assembly _tests;

    private OtherCore(Stream core)
    {
        LoadFromStream(core);
        LoadFromAssemblyPath(typeof(LongRun).Assembly.Location);
        _tests = LoadFromAssemblyPath(typeof(OtherCore).Assembly.Location);
    }

    public static Task<OtherCore> OfCommitAsync(string commit) => BuildAsync(folder => ExtractAsync(commit, folder));

    public static Task<OtherCore> CurrentWithAsync(SourceEdit edit) => BuildAsync(CopyCurrentAsync, edit);

    /// <summary>The same static method, running on this core. Its signature may have only types of the runtime.</summary>
    public T Bind<T>(T method)
        where T : Delegate =>
        ((MethodInfo)_tests.ManifestModule.ResolveMethod(method.Method.MetadataToken)!).CreateDelegate<T>();

    private static async Task<OtherCore> BuildAsync(Func<string, Task> writeSources, params SourceEdit[] edits)
    {
        string folder = Directory.CreateTempSubdirectory("webetcd-raft-").FullName;
        try
        {
            await writeSources(folder);
            foreach (SourceEdit edit in edits)
            {
                string file = Path.Combine(folder, edit.File);
                string[] parts = File.ReadAllText(file).Split(edit.Before);
                Assert.True(parts.Length == 2, $"{edit.File} has this text {parts.Length - 1} times: {edit.Before}");
                File.WriteAllText(file, string.Join(edit.After, parts));
            }

            File.WriteAllText(Path.Combine(folder, "Raft.csproj"), Project);

            string? error = await RunAsync("dotnet", "build", folder, "--output", Path.Combine(folder, "bin"), "-nodeReuse:false");
            Assert.True(error is null, error);
            using FileStream core = File.OpenRead(Path.Combine(folder, "bin", "WebEtcd.Raft.dll"));
            return new OtherCore(core);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task ExtractAsync(string commit, string folder)
    {
        string archive = Path.Combine(folder, "sources.tar");
        string? error = await RunAsync("git", "archive", "--output", archive, $"{commit}:{Sources}");
        Assert.True(error is null, $"cannot read the commit {commit}: {error}");
        await TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: false);
    }

    private static Task CopyCurrentAsync(string folder)
    {
        string sources = Path.Combine(SolutionFolder.Path, Sources);
        foreach (string file in Directory.EnumerateFiles(sources, "*.cs", SearchOption.AllDirectories))
        {
            string target = Path.Combine(folder, Path.GetRelativePath(sources, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        return Task.CompletedTask;
    }

    /// <summary>Returns the output of a program that has failed, or null.</summary>
    private static async Task<string?> RunAsync(string program, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = SolutionFolder.Path,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        try
        {
            Task<string[]> output = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
            await process.WaitForExitAsync().WaitAsync(Deadline);
            return process.ExitCode == 0 ? null : string.Concat(await output.WaitAsync(Deadline));
        }
        finally
        {
            process.Kill();
        }
    }
}
