namespace WebEtcd.Logic.Cluster;

/// <summary>Places the round-trip label of a link where it covers no caption of a member. Sizes are those of the largest fonts.</summary>
internal static class LinkLabels
{
    private const double CharacterWidth = 7.6;
    private const double LineHeight = 18;

    /// <summary>From the center of a member to the middle of the first line of its caption.</summary>
    private const double FirstLineY = 49;

    /// <summary>Labels and notes change with the load. They count with a fixed width, so that a label keeps its position.</summary>
    private const double LabelWidth = 54;

    private const int MinLineCharacters = 9;

    /// <summary>Distances from the anchor towards the lower end of the link, where no caption of its ends is.</summary>
    private static readonly double[] Shifts = [0, 10, 20, 30, 40];

    public static (double X, double Y) PositionOf(TopologyLayout layout, TopologyLink link)
    {
        (double X, double Y) anchor = layout.AnchorOf(link);
        TopologyNode end = link.First.Y > link.Second.Y ? link.First : link.Second;
        double distance = Math.Max(1, double.Hypot(end.X - anchor.X, end.Y - anchor.Y));
        return Shifts
            .Select(shift => (X: anchor.X + ((end.X - anchor.X) * shift / distance), Y: anchor.Y + ((end.Y - anchor.Y) * shift / distance)))
            .FirstOrDefault(position => !layout.Nodes.Any(node => CoversCaption(position.X - node.X, position.Y - node.Y, node)), anchor);
    }

    private static bool CoversCaption(double x, double y, TopologyNode node)
    {
        ReadOnlySpan<string?> lines = [node.ShortName == node.Name ? null : node.Label, node.Word, node.Note, node.DiskNote];
        double lineY = FirstLineY;
        foreach (string? line in lines)
        {
            if (line is null)
            {
                continue;
            }

            double width = Math.Max(line.Length, MinLineCharacters) * CharacterWidth;
            if (Math.Abs(y - lineY) < LineHeight - 2 && Math.Abs(x) < (width + LabelWidth) / 2)
            {
                return true;
            }

            lineY += LineHeight;
        }

        return false;
    }
}
