using System.Diagnostics;
using System.Globalization;
using SharpFuzz;
using WebEtcd.Fuzz.Tests.Targets;
using WebEtcd.Testing;

namespace WebEtcd.Fuzz.Tests.Engine;

/// <summary>Instruments a copy of the build with SharpFuzz, and runs a <see cref="Worker"/> for one target after the other.</summary>
internal static class Campaign
{
    private const string SecondsVariable = "WEBETCD_FUZZ_SECONDS";
    private const int DefaultSeconds = 270;

    private static readonly string[] Libraries = ["webetcd", "YamlDotNet", "Tomlyn"];
    private static readonly string[] Modules = ["Cli", "Dashboard", "Http2", "Logic", "Peers", "Raft", "Shared", "StateMachine", "Storage"];

    public static IEnumerable<string> InstrumentedIn(string folder) =>
        Modules.Select(module => "WebEtcd." + module).Concat(Libraries).Select(name => Path.Combine(folder, name + ".dll"));

    /// <param name="names">Empty for all targets.</param>
    /// <param name="savesInputs">Replace the saved inputs by a minimal set that reaches all edges that were found.</param>
    public static int Run(string[] names, bool savesInputs)
    {
        Target[] targets = names.Length == 0 ? AllTargets.List : [.. names.Select(AllTargets.Named)];
        long milliseconds = 1000L * LongRun.Count(DefaultSeconds, DefaultSeconds, DefaultSeconds, SecondsVariable);
        Console.WriteLine($"Fuzzing for {milliseconds / 1000} s from WEBETCD_FIRST_SEED={SeedRange.First}");
        DirectoryInfo folder = Directory.CreateTempSubdirectory("webetcd-fuzz-");
        try
        {
            Instrument(folder.FullName);
            int weights = targets.Sum(target => target.Weight);
            int failed = targets.Count(target => !RunWorker(folder.FullName, target, milliseconds * target.Weight / weights, savesInputs));
            Console.WriteLine($"{targets.Length - failed} targets passed, {failed} failed");
            return failed == 0 ? 0 : 1;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static void Instrument(string folder)
    {
        foreach (string file in Directory.EnumerateFiles(AppContext.BaseDirectory))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }

        foreach (string path in InstrumentedIn(folder))
        {
            Fuzzer.Instrument(path, _ => true, Options.Value);

            // Its line numbers belong to the code without instrumentation.
            File.Delete(Path.ChangeExtension(path, ".pdb"));
        }
    }

    private static bool RunWorker(string folder, Target target, long milliseconds, bool savesInputs)
    {
        string program = Path.Combine(folder, Path.GetFileName(typeof(Campaign).Assembly.Location));
        string duration = milliseconds.ToString(CultureInfo.InvariantCulture);
        ProcessStartInfo start = new("dotnet", [program, Worker.Command, target.Name, duration, SavedInputs.Folder, savesInputs.ToString()]);

        // One core, and a heap of 1 GiB. The worker's temporary files are deleted with the folder.
        start.Environment["DOTNET_PROCESSOR_COUNT"] = "1";
        start.Environment["DOTNET_GCHeapHardLimit"] = "40000000";
        start.Environment["TMPDIR"] = folder;
        using Process worker = Process.Start(start)!;
        worker.WaitForExit();
        if (worker.ExitCode is not (0 or Worker.FoundBug))
        {
            byte[] last = File.ReadAllBytes(Worker.LastInputPath(folder));
            string input = SavedInputs.Format(last[sizeof(int)..][..BitConverter.ToInt32(last)]);
            Console.WriteLine($"FAILED {target.Name} has exited with code {worker.ExitCode} at the input: {input}");
        }

        return worker.ExitCode == 0;
    }
}
