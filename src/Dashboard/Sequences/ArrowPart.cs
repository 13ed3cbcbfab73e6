namespace WebEtcd.Dashboard.Sequences;

/// <summary>The part of an arrow between one row of a sequence diagram and the next.</summary>
/// <param name="FromLane">Number of a lane, from 0; a fraction lies between two lanes.</param>
/// <param name="Arrives">Whether this is the last part, which has the head.</param>
internal sealed record ArrowPart(LaneArrow Arrow, double FromLane, double ToLane, bool Arrives)
{
    /// <summary>How far from its receiver the arrow of a lost message ends, in lanes.</summary>
    private const double LostGap = 0.3;

    /// <summary>An arrow through the shape of a third lane would look as if that member passed the message on.</summary>
    private const double ShapeGap = 0.35;

    /// <summary>An arrow with only one known time is level, and so clear of the others.</summary>
    public bool IsLevel => Arrow.IsLost || Arrow.ToRow == Arrow.FromRow;

    /// <param name="shapeLaneOf">Returns the lane of a row's shape.</param>
    public static IEnumerable<ArrowPart> Below(int row, IEnumerable<LaneArrow> arrows, Func<int, int> shapeLaneOf)
    {
        foreach (LaneArrow arrow in arrows.Where(arrow => arrow.FromRow == row || (arrow.FromRow < row && row < arrow.ToRow)))
        {
            (int from, int to) = (arrow.FromLane, arrow.ToLane);
            if (from < 0 || to < 0)
            {
                continue;
            }

            if (arrow.IsLost)
            {
                yield return new ArrowPart(arrow, from, to - (Math.Sign(to - from) * LostGap), Arrives: false);
                continue;
            }

            double start = LaneAt(row, arrow, shapeLaneOf);
            yield return new ArrowPart(arrow, start, LaneAt(row + 1, arrow, shapeLaneOf), row + 1 >= arrow.ToRow);
        }
    }

    private static double LaneAt(int row, LaneArrow arrow, Func<int, int> shapeLaneOf)
    {
        if (row == arrow.FromRow || row >= arrow.ToRow)
        {
            return row == arrow.FromRow ? arrow.FromLane : arrow.ToLane;
        }

        int width = arrow.ToLane - arrow.FromLane;
        double lane = arrow.FromLane + (width * (row - arrow.FromRow) / (double)(arrow.ToRow - arrow.FromRow));
        int shape = shapeLaneOf(row);
        bool hitsShape = shape != arrow.FromLane && shape != arrow.ToLane && Math.Abs(lane - shape) < ShapeGap / 2;
        return hitsShape ? shape + (Math.Sign(width) * ShapeGap) : lane;
    }
}
