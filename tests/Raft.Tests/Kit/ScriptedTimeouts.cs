namespace WebEtcd.Raft.Tests;

/// <summary>Decides the election timeouts of a node, and counts how often it draws one.</summary>
internal sealed class ScriptedTimeouts : Random
{
    /// <summary>Ticks above the shortest timeout. Larger values give the longest timeout that the node allows.</summary>
    public int Extra { get; set; } = int.MaxValue;

    public int Draws { get; private set; }

    public override int Next(int maxValue) => Next(0, maxValue);

    public override int Next(int minValue, int maxValue)
    {
        Draws++;
        return minValue + Math.Min(Extra, maxValue - minValue - 1);
    }
}
