<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform">
  <xsl:output omit-xml-declaration="yes"/>
  <xsl:template match="/order">
    <invoice order="{@id}" to="{customer}">
      <xsl:apply-templates select="item"/>
      <pieces><xsl:value-of select="sum(item/n)"/></pieces>
    </invoice>
  </xsl:template>
  <xsl:template match="item">
    <line sku="{@sku}">
      <xsl:if test="n > 7"><xsl:attribute name="bulk">true</xsl:attribute></xsl:if>
      <xsl:value-of select="n * price"/>
    </line>
  </xsl:template>
</xsl:stylesheet>
