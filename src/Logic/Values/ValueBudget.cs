using WebEtcd.Logic.Work;

namespace WebEtcd.Logic.Values;

/// <summary>
/// The limits of the work on one value, on the thread that <see cref="Interpretation"/> runs it on. They are counts, so the load of the
/// machine changes no result. Each check throws <see cref="OverBudgetException"/> before the memory is allocated.
/// </summary>
internal sealed class ValueBudget : IDisposable
{
    /// <summary>The levels of a tree that is walked by recursion. Real objects have fewer.</summary>
    public const int MaxDepth = 100;

    /// <summary>Larger trees and texts need a grant and the value thread.</summary>
    public const int SmallBytes = 2 << 20;

    // While two values are compared, the tree of one exists beside the finished text of the other and its own growing text.
    private const int TreeDivisor = 2;
    private const int CharacterDivisor = 12;

    /// <summary>A text exists twice while it is built.</summary>
    private const int BytesPerCharacter = 2 * sizeof(char);

    /// <summary>A step is the work for one character of a pattern search. The hardest comparison of lines takes 22 million.</summary>
    private const long LeastSteps = 32_000_000;
    private const int StepsPerByte = 2;

    /// <summary>Allocations include garbage, so they may exceed what is held.</summary>
    private const int AllocationFactor = 8;
    private const int StepsBetweenChecks = 4096;

    [ThreadStatic]
    private static ValueBudget? s_current;

    private readonly long _bytes;
    private readonly long _allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
    private long _steps;
    private long _nextCheck = StepsBetweenChecks;
    private long _treeBytes;

    private ValueBudget(long bytes) => _bytes = bytes;

    public static bool IsOpen => s_current is not null;

    /// <summary>The length of the longest text that may be made of one value.</summary>
    public static int MaxCharacters => (int)((s_current?._bytes ?? Interpretation.BudgetBytes) / CharacterDivisor);

    /// <summary>The length of the longest text that needs no grant.</summary>
    public static int SmallCharacters => SmallBytes / BytesPerCharacter;

    private static ValueBudget Current => s_current ?? throw new InvalidOperationException("Call this only within Interpretation.Run.");

    public static ValueBudget Open(long bytes) => s_current = new ValueBudget(bytes);

    /// <summary>Counts work. Now and then it also checks the allocated bytes, and whether the caller has given up.</summary>
    public static void Step(long count)
    {
        ValueBudget budget = Current;
        budget._steps += count;
        if (budget._steps >= budget._nextCheck)
        {
            budget.Check();
        }

        WorkThreads.Count(count, budget._steps);
    }

    /// <summary>Moves long work off the thread pool. It sets no limit, so it suits work whose result must be exact.</summary>
    public static void Work(long steps) => WorkThreads.Count(steps, steps);

    public static void RequireDepth(int levels, int maxLevels = MaxDepth) => Require(levels <= maxLevels, PlainReason.TooDeep);

    /// <summary>Counts the memory of a tree, or of a part of it.</summary>
    public static void Build(long bytes)
    {
        ValueBudget budget = Current;
        budget._treeBytes += bytes;
        Require(budget._treeBytes <= budget._bytes / TreeDivisor, PlainReason.TooLarge);
        Hold(budget._treeBytes);
    }

    /// <summary>Checks the length that a text will have.</summary>
    public static void Write(long characters)
    {
        Require(characters <= MaxCharacters, PlainReason.TooLarge);
        Hold(characters * BytesPerCharacter);
    }

    /// <summary>Takes a grant and the value thread if this much memory needs them. It sets no limit, so it suits work whose result must be exact.</summary>
    public static void Hold(long bytes)
    {
        if (bytes > SmallBytes)
        {
            Grant.Expect(bytes);
            WorkThreads.RequireValueThread();
        }
    }

    /// <summary>Call it when a comparison continues with its next value, which may have a tree of the same size.</summary>
    public static void NextValue() => Current._treeBytes = 0;

    public void Dispose() => s_current = null;

    private static void Require(bool holds, PlainReason reason)
    {
        if (!holds)
        {
            throw new OverBudgetException(reason);
        }
    }

    private void Check()
    {
        _nextCheck = _steps + StepsBetweenChecks;
        WorkThreads.Cancellation.ThrowIfCancellationRequested();
        Require(_steps <= Math.Max(LeastSteps, _bytes * StepsPerByte), PlainReason.TooMuchWork);
        long allocatedBytes = GC.GetAllocatedBytesForCurrentThread() - _allocatedBefore;
        Require(allocatedBytes <= _bytes * AllocationFactor, PlainReason.TooLarge);
        Hold(allocatedBytes / AllocationFactor);
    }
}

internal sealed class OverBudgetException(PlainReason reason) : Exception(reason.Text)
{
    public PlainReason Reason => reason;
}
