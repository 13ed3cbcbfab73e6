namespace WebEtcd.Dashboard.Pages.Elections;

/// <summary>The part of an arrow between one step of a sequence diagram and the next.</summary>
/// <param name="FromLane">Number of a member's lane, from 0; a fraction lies between two lanes.</param>
/// <param name="Arrives">Whether this is the last part, which has the head.</param>
internal sealed record ArrowPart(SequenceArrow Arrow, double FromLane, double ToLane, bool Arrives)
{
    /// <summary>How far from its receiver the arrow of a lost message ends, in lanes.</summary>
    private const double LostGap = 0.3;

    /// <summary>No member reports the message as received. Its arrow is level, and so clear of those that arrive.</summary>
    public bool IsLost => Arrow.ToStep == 0;

    /// <param name="laneOf">Returns the lane of a member; -1 if it has none.</param>
    public static IEnumerable<ArrowPart> Below(int step, IEnumerable<SequenceArrow> arrows, Func<ulong, int> laneOf)
    {
        foreach (SequenceArrow arrow in arrows.Where(arrow => arrow.FromStep == step || (arrow.FromStep < step && step < arrow.ToStep)))
        {
            (int from, int to) = (laneOf(arrow.From), laneOf(arrow.To));
            if (from < 0 || to < 0)
            {
                continue;
            }

            if (arrow.ToStep == 0)
            {
                yield return new ArrowPart(arrow, from, to - (Math.Sign(to - from) * LostGap), Arrives: false);
                continue;
            }

            double lanesPerStep = (to - from) / (double)Math.Max(1, arrow.ToStep - arrow.FromStep);
            double start = from + (lanesPerStep * (step - arrow.FromStep));
            yield return new ArrowPart(arrow, start, start + lanesPerStep, step + 1 >= arrow.ToStep);
        }
    }
}
