using System.Diagnostics;
using System.Globalization;
using System.IO.MemoryMappedFiles;
using System.Text;
using dnlib.DotNet;
using WebEtcd.Fuzz.Tests.Targets;
using WebEtcd.Testing;

namespace WebEtcd.Fuzz.Tests.Engine;

/// <summary>Fuzzes one target. It runs in a process of its own, from a folder with instrumented assemblies.</summary>
internal sealed class Worker
{
    public const string Command = "fuzz-target";

    /// <summary>The exit code after the worker has reported a bug. After any other failure, the campaign reports the last input.</summary>
    public const int FoundBug = 3;

    private const int MaxWordLength = 40;
    private const int MaxSavedBytes = 600;

    private static readonly TimeSpan HangTime = TimeSpan.FromSeconds(60);

    private readonly Target _target;
    private readonly MemoryMappedViewAccessor _lastInput;
    private readonly bool[] _isReached = new bool[Coverage.Edges * Coverage.FeaturesPerEdge];
    private readonly List<byte[]> _inputs = [];
    private readonly HashSet<string> _bugs = [];
    private long _runs;

    private Worker(Target target, MemoryMappedViewAccessor lastInput) => (_target, _lastInput) = (target, lastInput);

    /// <summary>Has the length and the bytes of the running input, which outlive a stack overflow there.</summary>
    public static string LastInputPath(string folder) => Path.Combine(folder, "last-input");

    /// <param name="args">The name of the target, its milliseconds, the folder of the saved inputs, and whether to rewrite them.</param>
    public static int Run(string[] args)
    {
        Coverage.Start();
        using var file = MemoryMappedFile.CreateFromFile(LastInputPath(AppContext.BaseDirectory), FileMode.Create, null, 1 << 20);
        using MemoryMappedViewAccessor lastInput = file.CreateViewAccessor();
        Worker worker = new(AllTargets.Named(args[0]), lastInput);
        new Thread(worker.ExitAfterHang) { IsBackground = true }.Start();
        string saved = SavedInputs.PathOf(args[2], worker._target);
        worker.Fuzz(SavedInputs.Read(saved), TimeSpan.FromMilliseconds(long.Parse(args[1], CultureInfo.InvariantCulture)));
        if (bool.Parse(args[3]))
        {
            SavedInputs.Write(saved, Minimizer.Select(worker._inputs.Where(input => input.Length <= MaxSavedBytes), worker.EdgesOf));
        }

        return worker._bugs.Count > 0 ? FoundBug : 0;
    }

    private void Fuzz(IEnumerable<byte[]> saved, TimeSpan duration)
    {
        Mutator mutator = new(new Random(SeedRange.First), [.. Words()]);
        byte[][] known = [[], .. _target.Seeds(), .. saved];

        // Static constructors run only once, so their edges belong to no input.
        Array.ForEach(known, input => FailureOf(input));
        Array.ForEach(known, Try);
        for (var time = Stopwatch.StartNew(); time.Elapsed < duration && _inputs.Count > 0;)
        {
            Try(mutator.Next(_inputs));
        }

        int edges = _isReached.Chunk(Coverage.FeaturesPerEdge).Count(features => features.Contains(true));
        Console.WriteLine($"{_target.Name}: {_runs} runs, {edges} edges, {_bugs.Count} bugs");
        Assert.True(edges > 0, "The target reaches no instrumented code.");
    }

    private void Try(byte[] input)
    {
        Exception? failure = null;
        List<int> features = Coverage.Of(() => failure = FailureOf(input));
        if (failure is not null)
        {
            Report(input, KindOf(failure));
        }
        else if (features.Exists(feature => !_isReached[feature]))
        {
            features.ForEach(feature => _isReached[feature] = true);
            _inputs.Add(input);
        }
    }

    private HashSet<int> EdgesOf(byte[] input)
    {
        Exception? failure = null;
        List<int> features = Coverage.Of(() => failure = FailureOf(input));
        return failure is null ? [.. features.Select(feature => feature / Coverage.FeaturesPerEdge)] : [];
    }

    private void Report(byte[] input, string kind)
    {
        if (_bugs.Add(kind))
        {
            byte[] shortest = Minimizer.Shorten(input, shorter => FailureOf(shorter) is { } failure && KindOf(failure) == kind);
            Console.WriteLine($"FAILED {_target.Name} with the input: {SavedInputs.Format(shortest)}\n{FailureOf(shortest)?.ToString() ?? kind}");
        }
    }

    private Exception? FailureOf(byte[] input)
    {
        _lastInput.Write(0, input.Length);
        _lastInput.WriteArray(sizeof(int), input, 0, input.Length);
        Interlocked.Increment(ref _runs);
        try
        {
            _target.Run(input);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    private static string KindOf(Exception failure) =>
        failure.GetType() + failure.StackTrace?.Split('\n').FirstOrDefault(frame => frame.Contains("WebEtcd.", StringComparison.Ordinal));

    private void ExitAfterHang()
    {
        for (long runs = -1; runs != Interlocked.Read(ref _runs); Thread.Sleep(HangTime))
        {
            runs = Interlocked.Read(ref _runs);
        }

        Console.WriteLine($"{_target.Name}: an input has run for {HangTime.TotalSeconds} s.");
        Environment.Exit(1);
    }

    private IEnumerable<byte[]> Words()
    {
        SortedSet<string> words = new(StringComparer.Ordinal);
        foreach (string path in Campaign.InstrumentedIn(AppContext.BaseDirectory))
        {
            using var module = ModuleDefMD.Load(path);
            words.UnionWith(module.GetTypes()
                .Where(type => _target.WordsOf.Any(name => type.FullName.Contains(name, StringComparison.Ordinal)))
                .SelectMany(type => type.Methods)
                .SelectMany(method => method.Body?.Instructions ?? [])
                .Select(instruction => instruction.Operand)
                .OfType<string>()
                .Where(word => word.Length is > 0 and <= MaxWordLength));
        }

        return words.Select(Encoding.UTF8.GetBytes);
    }
}
